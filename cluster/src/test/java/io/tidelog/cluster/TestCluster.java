package io.tidelog.cluster;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.Parts;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;

/**
 * Nodes in this JVM, on loopback. Nodes 1 to N are brokers and the voters of a static quorum. A
 * node with a higher id is only a broker. Not thread-safe.
 */
public final class TestCluster implements AutoCloseable {
  public static final String CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qk";

  private final Path root;
  private final int voters;
  private final Map<String, String> common;
  private final Map<Integer, Integer> ports = new HashMap<>();
  private final Map<Integer, Broker> running = new ConcurrentHashMap<>();
  private final Map<Integer, SplitDisk> disks = new ConcurrentHashMap<>();
  private Admin admin;

  /** Starts no node. */
  public TestCluster(Path root, int voters, Map<String, String> settings) {
    this.root = root;
    this.voters = voters;
    this.common = settings;
  }

  /** Starts the voters, with these settings over the defaults for tests. */
  public static TestCluster start(Path root, int voters, Map<String, String> settings)
      throws IOException {
    TestCluster cluster = new TestCluster(root, voters, settings);
    try {
      cluster.start(IntStream.rangeClosed(1, voters).toArray());
      return cluster;
    } catch (IOException | RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  /** A new map with the settings of a node. */
  public Map<String, String> settingsOf(int id) {
    boolean isVoter = id <= voters;
    String replicas = Integer.toString(Math.min(3, voters));
    Map<String, String> settings = new HashMap<>();
    settings.put("tidelog.cluster.enable", "true");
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
    settings.put("log.dirs", directory(id).toString());
    settings.put("offsets.topic.replication.factor", replicas);
    settings.put("offsets.topic.num.partitions", "3");
    settings.put("transaction.state.log.replication.factor", replicas);
    settings.put("transaction.state.log.min.isr", voters > 2 ? "2" : "1");
    settings.put("transaction.state.log.num.partitions", "3");
    settings.put("group.initial.rebalance.delay.ms", "0");
    settings.put("controller.quorum.election.timeout.ms", "300");
    settings.put("controller.quorum.append.linger.ms", "1");
    settings.putAll(common);
    return settings;
  }

  /** Starts these nodes together, because each waits for the quorum. */
  public void start(int... ids) throws IOException {
    Map<Integer, BrokerSettings> all = new TreeMap<>();
    for (int id : ids) {
      all.put(id, BrokerSettings.of(settingsOf(id)));
    }
    start(all);
  }

  /** Starts one node with other settings. */
  public Broker start(int id, Map<String, String> settings) throws IOException {
    start(Map.of(id, BrokerSettings.of(settings)));
    return broker(id);
  }

  private void start(Map<Integer, BrokerSettings> nodes) throws IOException {
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      CompletionService<Broker> starts = new ExecutorCompletionService<>(threads);
      nodes.forEach((id, settings) -> starts.submit(() -> running.put(id, launch(id, settings))));
      for (int i = 0; i < nodes.size(); i++) {
        starts.take().get();
      }
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The nodes were still starting");
    } finally {
      threads.shutdownNow();
    }
  }

  private Broker launch(int id, BrokerSettings settings) throws IOException {
    SplitDisk disk = disks.remove(id);
    return disk == null ? Broker.start(settings) : Broker.start(settings, disk.surroundings());
  }

  /** Makes the next run of a node use this disk. */
  void useDisk(int id, SplitDisk disk) {
    disks.put(id, disk);
  }

  /** A running node. */
  public Broker broker(int id) {
    return Objects.requireNonNull(running.get(id), "The node is not running");
  }

  /** The ids of the running nodes, in order. */
  public List<Integer> ids() {
    return running.keySet().stream().sorted().toList();
  }

  public Path directory(int id) {
    return root.resolve("node-" + id);
  }

  /** HOST:PORT of a node's broker listener. */
  public String address(int id) {
    return "127.0.0.1:" + port(id);
  }

  /** HOST:PORT of a voter's controller listener. */
  public String controllerAddress(int id) {
    return "127.0.0.1:" + port(-id);
  }

  private int port(int key) {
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

  /** The addresses of the running nodes. */
  public String bootstrap() {
    return ids().stream().map(this::address).collect(Collectors.joining(","));
  }

  /** A shared client, which is closed with the cluster. */
  public Admin admin() {
    if (admin == null) {
      admin = Admin.create(Map.of("bootstrap.servers", bootstrap()));
    }
    return admin;
  }

  /** Stops a node with a controlled shutdown. */
  public void stop(int id) throws IOException {
    running.remove(id).close();
  }

  /** Stops a node without a controlled shutdown. Its files are still synced. */
  public void stopAbruptly(int id) throws IOException {
    running.remove(id).closeWithoutHandover();
  }

  @Override
  public void close() throws IOException {
    if (admin != null) {
      admin.close(Duration.ZERO);
    }
    try (Parts all = new Parts()) {
      ids().forEach(id -> all.add(running.remove(id)::closeWithoutHandover));
    }
  }
}
