package io.tidelog.bench.server;

import io.tidelog.testkit.KafkaNode;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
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

  private static final String DIRECTORY_PREFIX = "node-";

  private final List<RunningServer> nodes = new ArrayList<>();
  private final Path directory;

  private ThreeNodes(Path directory) {
    this.directory = directory;
  }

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
    ThreeNodes cluster = new ThreeNodes(directory);
    List<Server> servers = new ArrayList<>();
    List<Integer> ports = new ArrayList<>();
    for (int id : IDS) {
      servers.add(program.apply(node -> member(node, id, controllers.get(id - 1), voters)));
      ports.add(Ports.free());
      servers
          .get(id - 1)
          .prepare(Files.createDirectories(cluster.directoryOf(id)), ports.get(id - 1));
    }
    try {
      for (int id : IDS) {
        cluster.nodes.add(
            RunningServer.start(servers.get(id - 1), cluster.directoryOf(id), ports.get(id - 1)));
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

  private Path directoryOf(int id) {
    return directory.resolve(DIRECTORY_PREFIX + id);
  }

  /** The id of the node that runs in this directory. */
  public static int idOf(Path directory) {
    return Integer.parseInt(
        directory.getFileName().toString().substring(DIRECTORY_PREFIX.length()));
  }

  /** The latest process of a node. */
  public RunningServer node(int id) {
    return nodes.get(id - 1);
  }

  /** Shuts all nodes down at once, and waits until they are gone. */
  public void stop() throws IOException, InterruptedException {
    for (RunningServer node : nodes) {
      node.signal("TERM");
    }
    for (RunningServer node : nodes) {
      node.awaitExit();
    }
  }

  /** Starts a node that has ended, and does not wait until it serves. */
  public void restart(int id) throws IOException {
    RunningServer old = node(id);
    nodes.set(id - 1, RunningServer.start(old.server(), directoryOf(id), old.port()));
  }

  /** The ids of the nodes' latest processes. */
  public List<Long> pids() {
    return nodes.stream().map(RunningServer::pid).toList();
  }

  public List<Path> dataDirectories() {
    return nodes.stream().map(RunningServer::data).toList();
  }

  /** The value of bootstrap.servers. */
  public String bootstrap() {
    return nodes.stream().map(node -> "127.0.0.1:" + node.port()).collect(Collectors.joining(","));
  }

  /** Throws with the end of its log if a node has ended. */
  public void requireAlive() throws IOException {
    for (RunningServer node : nodes) {
      node.requireAlive();
    }
  }

  /** The CPU time of all nodes since they started. */
  public double cpuSeconds() throws IOException {
    requireAlive();
    double sum = 0;
    for (RunningServer node : nodes) {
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
