package io.tidelog.it.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.KafkaNode;
import io.tidelog.testkit.Ports;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import kafka.tools.StorageTool;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Tidelog and Kafka nodes as child processes, by default on loopback. Both get the same settings
 * file, so a node can stop as one and start as the other. Nodes 1 to N are brokers and the voters
 * of a static quorum; a node with a higher id is only a broker. Not thread-safe.
 */
final class ProcessCluster implements AutoCloseable {
  /** The one with which {@link KafkaNode} formats a directory. */
  private static final String CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qk";

  private static final Duration SLOW_START = Duration.ofSeconds(40);
  private static final Duration START_LIMIT = Duration.ofSeconds(180);
  private static final int STOP_SECONDS = 90;

  enum Program {
    TIDELOG,
    /** The {@link ReleasedBuild} of this commit. */
    E6884C6C,
    /** The {@link ReleasedBuild} of this commit. */
    BF7BE024,
    KAFKA
  }

  /** Where the nodes run. */
  interface Hosts {
    /** The IP address of a node. */
    String address(int id);

    /** A command that executes its arguments on the node's host. */
    default List<String> wrapper(int id) {
      return List.of();
    }
  }

  private final Path root;
  private final Hosts hosts;
  private final int voters;
  private final Map<String, String> common;
  private final Map<Integer, Integer> ports = new HashMap<>();
  private final Map<Integer, Process> running = new TreeMap<>();
  private Admin admin;

  /** Starts no node. The settings go over the defaults for tests. */
  ProcessCluster(Path root, int voters, Map<String, String> settings) {
    this(root, voters, settings, id -> "127.0.0.1");
  }

  ProcessCluster(Path root, int voters, Map<String, String> settings, Hosts hosts) {
    this.root = root;
    this.hosts = hosts;
    this.voters = voters;
    this.common = settings;
  }

  /** A new map with the settings of a node. */
  Map<String, String> settingsOf(int id) {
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
    settings.putAll(common);
    return settings;
  }

  /** Starts these nodes together, because each may wait for the quorum, and waits for them. */
  void start(Program program, int... ids) throws IOException, InterruptedException {
    for (int id : ids) {
      launch(program, id, settingsOf(id), List.of());
    }
    for (int id : ids) {
      awaitReady(id);
    }
  }

  /**
   * Starts a node and does not wait for it.
   *
   * @param wrapper a command that ends by executing its arguments, or none
   */
  void launch(Program program, int id, Map<String, String> settings, List<String> wrapper)
      throws IOException {
    if (running.containsKey(id)) {
      throw new IllegalStateException("Node " + id + " is running");
    }
    KafkaNode node =
        new KafkaNode(ChildJvm.java(), System.getProperty("java.class.path"), settings);
    Path properties = Files.writeString(root.resolve(id + ".properties"), node.properties());
    List<String> command = new ArrayList<>(hosts.wrapper(id));
    command.addAll(wrapper);
    if (program == Program.KAFKA) {
      formatIfNew(id, properties);
      command.addAll(
          ChildJvm.command(
              "-Xmx512m",
              "-Dorg.slf4j.simpleLogger.showDateTime=true",
              "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
              "-Dorg.slf4j.simpleLogger.log.org.apache.kafka=warn",
              "kafka.Kafka",
              properties.toString()));
    } else {
      String classPath =
          program == Program.TIDELOG
              ? System.getProperty("java.class.path")
              : ReleasedBuild.jar(program.name().toLowerCase(Locale.ROOT)).toString();
      command.addAll(
          ChildJvm.commandOn(
              classPath, "-Xmx256m", "io.tidelog.cli.Tidelog", "serve", properties.toString()));
    }
    running.put(
        id,
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(logFile(id).toFile()))
            .start());
  }

  /** In this JVM, which saves starting another. */
  private void formatIfNew(int id, Path properties) throws IOException {
    if (Files.exists(directory(id).resolve("meta.properties"))) {
      return;
    }
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    String[] arguments = KafkaNode.formatArguments(properties).toArray(String[]::new);
    if (StorageTool.execute(arguments, new PrintStream(output, true, UTF_8)) != 0) {
      throw new IOException("Kafka could not format node " + id + ":\n" + output.toString(UTF_8));
    }
  }

  /** Waits until a node serves clients and lists itself as a broker. */
  void awaitReady(int id) throws IOException, InterruptedException {
    Process process = running.get(id);
    if (!isReadyOrGone(id, SLOW_START)) {
      System.out.printf("Node %d starts slowly. Its threads are in %s%n", id, logFile(id));
      signal(id, "QUIT");
      if (!isReadyOrGone(id, START_LIMIT)) {
        throw new IOException("Node " + id + " did not become ready:\n" + log(id));
      }
    }
    if (!process.isAlive()) {
      throw new IOException("Node " + id + " did not start:\n" + log(id));
    }
  }

  private boolean isReadyOrGone(int id, Duration limit) {
    Map<String, Object> configs =
        Map.of("bootstrap.servers", address(id), "reconnect.backoff.max.ms", 100);
    try (Admin client = Admin.create(configs)) {
      await().atMost(limit).pollInSameThread().until(() -> !isAlive(id) || isListed(client, id));
      return true;
    } catch (ConditionTimeoutException notYet) {
      return false;
    }
  }

  private static boolean isListed(Admin client, int id) throws InterruptedException {
    try {
      return client
          .describeCluster(new DescribeClusterOptions().timeoutMs(2000))
          .nodes()
          .get()
          .stream()
          .anyMatch(node -> node.id() == id);
    } catch (ExecutionException notYet) {
      return false;
    }
  }

  /** SIGTERM; returns the exit code. */
  int stop(int id) throws IOException, InterruptedException {
    Process process = running.get(id);
    process.destroy();
    if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
      throw new IOException("Node " + id + " did not stop after SIGTERM:\n" + log(id));
    }
    return running.remove(id).exitValue();
  }

  /** SIGKILL. */
  void kill(int id) throws InterruptedException {
    running.remove(id).destroyForcibly().waitFor();
  }

  /** SIGKILL for all nodes, before any of them can notice that another is gone. */
  void killAll() {
    running.values().forEach(Process::destroyForcibly);
    running.values().forEach(process -> process.onExit().join());
    running.clear();
  }

  /** Sends a signal such as STOP or CONT. */
  void signal(int id, String name) throws IOException, InterruptedException {
    if (new ProcessBuilder("sh", "-c", "kill -s " + name + " " + pid(id)).start().waitFor() != 0) {
      throw new IOException("Could not send SIG" + name + " to node " + id);
    }
  }

  /** The id of the quorum's leader. */
  int activeController() throws ExecutionException, InterruptedException {
    return admin().describeMetadataQuorum().quorumInfo().get().leaderId();
  }

  /** The ids of the running nodes, in order. */
  List<Integer> ids() {
    return List.copyOf(running.keySet());
  }

  boolean isAlive(int id) {
    return running.get(id).isAlive();
  }

  long pid(int id) {
    return running.get(id).pid();
  }

  Path directory(int id) {
    return root.resolve("node-" + id);
  }

  /** What all runs of a node have printed. */
  String log(int id) throws IOException {
    return Files.readString(logFile(id));
  }

  private Path logFile(int id) {
    return root.resolve(id + ".log");
  }

  /** HOST:PORT of a node's broker listener. */
  String address(int id) {
    return hosts.address(id) + ":" + port(id);
  }

  /** HOST:PORT of a voter's controller listener. */
  String controllerAddress(int id) {
    return hosts.address(id) + ":" + port(-id);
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
  String bootstrap() {
    return ids().stream().map(this::address).collect(Collectors.joining(","));
  }

  /** The addresses of these nodes, which need not run yet. */
  String addresses(int... ids) {
    return IntStream.of(ids).mapToObj(this::address).collect(Collectors.joining(","));
  }

  /** A shared client, which is closed with the cluster. */
  Admin admin() {
    if (admin == null) {
      admin = Admin.create(Map.of("bootstrap.servers", bootstrap()));
    }
    return admin;
  }

  @Override
  public void close() {
    if (admin != null) {
      admin.close(Duration.ZERO);
    }
    killAll();
  }
}
