package io.tidelog.it.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.KafkaNode;
import io.tidelog.testkit.kafka.ClusterHarness;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import kafka.tools.StorageTool;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.common.TopicPartitionInfo;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Tidelog and Kafka nodes as child processes, by default on loopback. Both get the same settings
 * file, so a node can stop as one and start as the other. Not thread-safe.
 */
public class ProcessCluster extends ClusterHarness implements AutoCloseable {

  private static final Duration SLOW_START = Duration.ofSeconds(40);
  private static final Duration START_LIMIT = Duration.ofSeconds(180);
  private static final int STOP_SECONDS = 90;

  public enum Program {
    TIDELOG,
    RELEASE_0_2,
    RELEASE_0_3,
    RELEASE_0_4,
    RELEASE_0_5,
    RELEASE_0_6,
    RELEASE_0_7,
    RELEASE_0_8,
    KAFKA;

    /** Reads "tidelog", "kafka" or a release such as "0.4". */
    public static Program named(String name) {
      return valueOf(name.replaceFirst("(\\d+)\\.", "RELEASE_$1_").toUpperCase(Locale.ROOT));
    }

    private String classPath() throws IOException {
      return switch (this) {
        case TIDELOG, KAFKA -> System.getProperty("java.class.path");
        case RELEASE_0_2 -> ReleasedBuild.jar("e6884c6c").toString();
        case RELEASE_0_3 -> ReleasedBuild.jar("bf7be024").toString();
        case RELEASE_0_4 -> ReleasedBuild.jar("cfa99913").toString();
        case RELEASE_0_5 -> ReleasedBuild.jar("88343cd8").toString();
        case RELEASE_0_6 -> ReleasedBuild.jar("c7d0fa0f").toString();
        case RELEASE_0_7 -> ReleasedBuild.jar("c0a71152").toString();
        case RELEASE_0_8 -> ReleasedBuild.jar("d64b2070").toString();
      };
    }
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

  private final Hosts hosts;
  private final Map<Integer, Process> running = new TreeMap<>();

  /** Starts no node. The settings go over the defaults for tests. */
  public ProcessCluster(Path root, int voters, Map<String, String> settings) {
    this(root, voters, settings, id -> "127.0.0.1");
  }

  ProcessCluster(Path root, int voters, Map<String, String> settings, Hosts hosts) {
    super(root, voters, settings);
    this.hosts = hosts;
  }

  /** The settings with which every partition has a replica on each node. One node runs alone. */
  static Map<String, String> replicatedOn(int nodes) {
    return Map.of(
        "tidelog.cluster.enable", Boolean.toString(nodes > 1),
        "default.replication.factor", Integer.toString(nodes),
        "min.insync.replicas", Integer.toString(Math.min(2, nodes)));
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
  public void launch(Program program, int id, Map<String, String> settings, List<String> wrapper)
      throws IOException {
    if (running.containsKey(id)) {
      throw new IllegalStateException("Node " + id + " is running");
    }
    KafkaNode node =
        new KafkaNode(ChildJvm.java(), System.getProperty("java.class.path"), settings);
    Path properties = Files.writeString(fileOf(id, "properties"), node.properties());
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
      command.add(ChildJvm.java().toString());
      command.addAll(ChildJvm.classPathOptions(classPath(program)));
      command.addAll(jvmOptions(program, id));
      command.addAll(List.of("io.tidelog.cli.Tidelog", "serve", properties.toString()));
    }
    running.put(
        id,
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(logFile(id).toFile()))
            .start());
  }

  /** For a node that runs this build or a release. */
  protected String classPath(Program program) throws IOException {
    return program.classPath();
  }

  /** For a node that runs this build or a release. */
  protected List<String> jvmOptions(Program program, int id) throws IOException {
    List<String> options = new ArrayList<>(ChildJvm.QUICK_STARTUP);
    options.add("-Xmx256m");
    return options;
  }

  /** In this JVM, which saves starting another. */
  void formatIfNew(int id, Path properties) throws IOException {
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
  public void awaitReady(int id) throws IOException, InterruptedException {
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
  public int stop(int id) throws IOException, InterruptedException {
    Process process = running.get(id);
    process.destroy();
    if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
      throw new IOException("Node " + id + " did not stop after SIGTERM:\n" + log(id));
    }
    return running.remove(id).exitValue();
  }

  /** SIGKILL. */
  public void kill(int id) throws InterruptedException {
    running.remove(id).destroyForcibly().waitFor();
  }

  /** SIGKILL for all nodes, before any of them can notice that another is gone. */
  public void killAll() {
    running.values().forEach(Process::destroyForcibly);
    running.values().forEach(process -> process.onExit().join());
    running.clear();
  }

  /** Sends a signal such as STOP or CONT. */
  void signal(int id, String name) throws IOException, InterruptedException {
    if (new ProcessBuilder("sh", "-c", "kill -s " + name + " " + pid(id)).start().waitFor() != 0) {
      throw new IOException("Could not send SIG" + name + " to node " + id);
    }
    if (name.equals("STOP")) { // The other threads run on until one has taken the signal.
      await().atMost(Duration.ofMinutes(1)).pollDelay(Duration.ZERO).until(() -> isPaused(id));
    }
  }

  private boolean isPaused(int id) throws IOException {
    Process ps = new ProcessBuilder("ps", "-o", "state=", "-p", Long.toString(pid(id))).start();
    try (var state = ps.getInputStream()) {
      return state.read() == 'T';
    }
  }

  /** The id of the quorum's leader. */
  int activeController() throws ExecutionException, InterruptedException {
    return admin().describeMetadataQuorum().quorumInfo().get().leaderId();
  }

  /** Those of internal topics too. */
  List<TopicPartitionInfo> partitions() throws ExecutionException, InterruptedException {
    return partitionsOf(
        admin().listTopics(new ListTopicsOptions().listInternal(true)).names().get());
  }

  List<TopicPartitionInfo> partitionsOf(Set<String> topics)
      throws ExecutionException, InterruptedException {
    return admin().describeTopics(topics).allTopicNames().get().values().stream()
        .flatMap(topic -> topic.partitions().stream())
        .toList();
  }

  @Override
  public List<Integer> ids() {
    return List.copyOf(running.keySet());
  }

  boolean isAlive(int id) {
    return running.get(id).isAlive();
  }

  long pid(int id) {
    return running.get(id).pid();
  }

  /** What all runs of a node have printed. */
  public String log(int id) throws IOException {
    return Files.readString(logFile(id));
  }

  private Path logFile(int id) {
    return fileOf(id, "log");
  }

  @Override
  protected String host(int id) {
    return hosts.address(id);
  }

  @Override
  public void close() {
    closeAdmin();
    killAll();
  }
}
