package io.tidelog.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.kafka.ClusterHarness;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;

/**
 * A recorded cluster of three nodes that are brokers and controllers. Its metadata holds the nodes'
 * addresses, so the ports are fixed. They lie below those that {@code Ports} hands out.
 */
final class ThreeNodes extends ClusterHarness implements AutoCloseable {
  private static final int BROKER_PORTS = 10_200;
  private static final int CONTROLLER_PORTS = 10_210;

  private static final List<String> READS =
      List.of(
          "GET /api/session",
          "GET /api/cluster",
          "GET /api/health/cluster",
          "GET /api/topics/orders",
          "GET /api/topics/orders/partitions");
  private static final List<String> COMMANDS =
      List.of(
          "health",
          "cluster describe",
          "cluster can-stop 3",
          "cluster elect-leaders",
          "cluster rebalance --replication-factor 3",
          "topics describe orders");

  private final Map<Integer, Node> running = new TreeMap<>();

  /** Waits until the ports are free, and starts all nodes. */
  ThreeNodes(Path root) throws IOException {
    super(root, 3, Map.of());
    Release.eventually().untilAsserted(ThreeNodes::requireFreePorts);
    try {
      start(Map.of(), 1, 2, 3);
    } catch (IOException | RuntimeException | AssertionError e) {
      running.values().forEach(Node::requestStop);
      throw e;
    }
  }

  @Override
  protected int port(int id, boolean isController) {
    return (isController ? CONTROLLER_PORTS : BROKER_PORTS) + id;
  }

  @Override
  public List<Integer> ids() {
    return List.copyOf(running.keySet());
  }

  private static void requireFreePorts() throws IOException {
    for (int id = 1; id <= 3; id++) {
      new ServerSocket(BROKER_PORTS + id, 1, InetAddress.getLoopbackAddress()).close();
      new ServerSocket(CONTROLLER_PORTS + id, 1, InetAddress.getLoopbackAddress()).close();
    }
  }

  /** Starts these nodes together, with these further settings, and waits for them. */
  void start(Map<String, String> more, int... ids) throws IOException {
    for (int id : ids) {
      Map<String, String> settings = new HashMap<>(Release.settings(directory(id)).explicit());
      settings.putAll(membershipOf(id));
      settings.put("controller.quorum.election.timeout.ms", "300");
      settings.put("auto.leader.rebalance.enable", "false");
      // The last node to stop had no quorum, so its session must end before it can return.
      settings.put("broker.heartbeat.interval.ms", "200");
      settings.put("broker.session.timeout.ms", "3000");
      settings.putAll(more);
      running.put(id, new Node(settings, Map.of()));
    }
    IntStream.of(ids).forEach(id -> running.get(id).address());
  }

  void stop(int id) {
    running.remove(id).close();
  }

  /** A new map with the settings of a client. */
  Map<String, Object> client() {
    return new HashMap<>(Map.of("bootstrap.servers", bootstrap()));
  }

  TopicPartitionInfo describe(String topic) throws Exception {
    return admin()
        .describeTopics(List.of(topic))
        .allTopicNames()
        .get()
        .get(topic)
        .partitions()
        .get(0);
  }

  /** Waits until all replicas of partition 0 are in sync and the first one leads. */
  void electFirstReplica(String topic) {
    Release.eventually()
        .untilAsserted(() -> {
          admin()
              .electLeaders(ElectionType.PREFERRED, Set.of(new TopicPartition(topic, 0)))
              .partitions()
              .get();
          TopicPartitionInfo partition = describe(topic);
          assertThat(partition.isr()).hasSameSizeAs(partition.replicas());
          assertThat(partition.leader()).isEqualTo(partition.replicas().get(0));
        });
  }

  /** Runs the commands and requests that differ in a cluster. Node 1 leads {@code orders}. */
  void exercise(Facts facts) throws Exception {
    Node node = running.get(1);
    ConsoleApi console = new ConsoleApi(node, "");
    facts.soon("cluster-output.txt", () -> Cli.output(COMMANDS, node));
    facts.soon("cluster-routes.txt", console::routes);
    facts.soon("cluster-console.txt", () -> console.fields(READS));
    facts.soon("cluster-metrics.txt", () -> replication(console.metrics()));
  }

  /** The other metrics are those of a single node, and depend on which requests a node got. */
  private static List<String> replication(Set<String> metrics) {
    return metrics.stream()
        .filter(line -> line.matches("kafka_(cluster|controller|server_(replica|fetcher)).*"))
        .toList();
  }

  @Override
  public void close() {
    closeAdmin();
    running.values().forEach(Node::requestStop);
    running.values().forEach(Node::close);
    running.clear();
  }
}
