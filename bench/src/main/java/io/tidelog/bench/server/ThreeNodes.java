package io.tidelog.bench.server;

import io.tidelog.testkit.KafkaNode;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** Three processes that are broker and controller, in a static quorum on loopback. */
public final class ThreeNodes implements AutoCloseable {
  /** The node ids. */
  public static final List<Integer> IDS = List.of(1, 2, 3);

  private final List<RunningServer> nodes = new ArrayList<>();

  private ThreeNodes() {}

  /**
   * Starts the nodes, and does not wait until they serve.
   *
   * @param program Tidelog or Kafka, with a change to its settings
   */
  public static ThreeNodes start(Function<UnaryOperator<KafkaNode>, Server> program, Path directory)
      throws IOException, InterruptedException {
    List<String> controllers = new ArrayList<>();
    while (controllers.size() < IDS.size()) {
      controllers.add("127.0.0.1:" + Ports.free());
    }
    String voters =
        IDS.stream().map(id -> id + "@" + controllers.get(id - 1)).collect(Collectors.joining(","));
    ThreeNodes cluster = new ThreeNodes();
    try {
      for (int id : IDS) {
        Server server = program.apply(node -> member(node, id, controllers.get(id - 1), voters));
        cluster.nodes.add(RunningServer.startNew(server, directory.resolve("node-" + id)));
      }
    } catch (IOException e) {
      cluster.close();
      throw e;
    }
    return cluster;
  }

  private static KafkaNode member(KafkaNode node, int id, String controller, String voters) {
    return node.with(
        Map.of(
            "cluster.id",
            KafkaNode.CLUSTER_ID,
            "node.id",
            Integer.toString(id),
            "listeners",
            node.settings().get("advertised.listeners") + ",CONTROLLER://" + controller,
            "controller.quorum.voters",
            voters));
  }

  /** Node 1. */
  public RunningServer first() {
    return nodes.get(0);
  }

  /** The CPU time of all nodes since they started. */
  public double cpuSeconds() throws IOException {
    double sum = 0;
    for (RunningServer node : nodes) {
      node.requireAlive();
      sum += node.figures().cpuSeconds();
    }
    return sum;
  }

  /** The mean resident memory of a node. */
  public double residentMiB() throws IOException {
    double sum = 0;
    for (RunningServer node : nodes) {
      sum += node.figures().residentMiB();
    }
    return sum / nodes.size();
  }

  @Override
  public void close() {
    nodes.forEach(RunningServer::close);
  }
}
