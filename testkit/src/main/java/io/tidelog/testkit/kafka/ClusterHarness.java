package io.tidelog.testkit.kafka;

import io.tidelog.testkit.Ports;
import io.tidelog.testkit.TestDurability;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;

/**
 * The addresses, directories and settings of a test's cluster. Nodes 1 to N are brokers and the
 * voters of a static quorum, and a node with a higher id is only a broker. A subclass starts and
 * stops one kind of node, such as a broker in this JVM or a process. Not thread-safe.
 */
public abstract class ClusterHarness {
  /** The id with which {@link io.tidelog.testkit.KafkaNode} formats a directory. */
  public static final String CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qk";

  private final Path root;
  private final int voters;
  private final Map<String, String> common;
  private final Map<Integer, Integer> ports = new HashMap<>();
  private Admin admin;

  /** Starts no node. These settings replace the defaults of {@link #settingsOf}. */
  protected ClusterHarness(Path root, int voters, Map<String, String> settings) {
    this.root = root;
    this.voters = voters;
    this.common = settings;
  }

  /** The ids of the running nodes, in order. */
  public abstract List<Integer> ids();

  /** A new map with only the settings that make a node a member of this cluster. */
  protected final Map<String, String> membershipOf(int id) {
    boolean isVoter = id <= voters;
    Map<String, String> settings = new HashMap<>();
    settings.put("cluster.id", CLUSTER_ID);
    settings.put("node.id", Integer.toString(id));
    settings.put("process.roles", isVoter ? "broker,controller" : "broker");
    settings.put(
        "listeners",
        "PLAINTEXT://" + address(id) + (isVoter ? ",CONTROLLER://" + controllerAddress(id) : ""));
    settings.put("controller.listener.names", "CONTROLLER");
    settings.put(
        "controller.quorum.voters",
        IntStream.rangeClosed(1, voters)
            .mapToObj(voter -> voter + "@" + controllerAddress(voter))
            .collect(Collectors.joining(",")));
    String replicas = Integer.toString(Math.min(3, voters));
    settings.put("offsets.topic.replication.factor", replicas);
    settings.put("transaction.state.log.replication.factor", replicas);
    return settings;
  }

  /** A new map with the settings of a node. */
  public Map<String, String> settingsOf(int id) {
    Map<String, String> settings = membershipOf(id);
    settings.put("tidelog.cluster.enable", "true");
    settings.put("log.dirs", directory(id).toString());
    settings.put("offsets.topic.num.partitions", "3");
    settings.put("transaction.state.log.min.isr", voters > 2 ? "2" : "1");
    settings.put("transaction.state.log.num.partitions", "3");
    settings.put("group.initial.rebalance.delay.ms", "0");
    settings.put("num.network.threads", "4"); // The default with eight processors.
    settings.putAll(common);
    return TestDurability.applyTo(settings);
  }

  /** The data directory of a node. */
  public final Path directory(int id) {
    return root.resolve("node-" + id);
  }

  /** A file beside the data directories, for a node's settings or log. */
  protected final Path fileOf(int id, String extension) {
    return root.resolve(id + "." + extension);
  }

  /** The IP address of a node. */
  protected String host(int id) {
    return "127.0.0.1";
  }

  /** The port of a node's broker or controller listener, which is the same after a restart. */
  protected int port(int id, boolean isController) {
    int key = isController ? -id : id;
    try {
      while (!ports.containsKey(key)) {
        int port = Ports.free();
        if (!ports.containsValue(port)) {
          ports.put(key, port);
        }
      }
      return ports.get(key);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** HOST:PORT of a node's broker listener. */
  public final String address(int id) {
    return host(id) + ":" + port(id, /* isController= */ false);
  }

  /** HOST:PORT of a voter's controller listener. */
  public final String controllerAddress(int id) {
    return host(id) + ":" + port(id, /* isController= */ true);
  }

  /** The addresses of these nodes, which need not run yet. */
  public final String addresses(int... ids) {
    return IntStream.of(ids).mapToObj(this::address).collect(Collectors.joining(","));
  }

  /** The addresses of the running nodes. */
  public final String bootstrap() {
    return ids().stream().map(this::address).collect(Collectors.joining(","));
  }

  /** A shared client without a login, which is closed with the cluster. */
  public final Admin admin() {
    if (admin == null) {
      admin = Admin.create(Map.of("bootstrap.servers", bootstrap()));
    }
    return admin;
  }

  /** Closes the shared client. A subclass calls it before it stops its nodes. */
  protected final void closeAdmin() {
    if (admin != null) {
      admin.close(Duration.ZERO);
    }
  }
}
