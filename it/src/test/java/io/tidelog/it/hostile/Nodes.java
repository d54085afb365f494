package io.tidelog.it.hostile;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.Sample;
import io.tidelog.testkit.TestDurability;
import io.tidelog.testkit.kafka.ClusterHarness;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * A single node or a cluster, started by the launcher on loopback: 256 MiB of heap, the default
 * limits, SASL PLAIN and ACLs. {@code -Dtidelog.launcher=FILE} tests another build.
 */
final class Nodes extends ClusterHarness implements AutoCloseable {
  static final String ADMIN = "admin";
  static final String BYSTANDER = "bystander";

  /** Has all rights on the topics, groups and transactional ids that start with its name. */
  static final String USER = "user";

  /** Has no ACL. */
  static final String GUEST = "guest";

  static final String PASSWORD = "password";

  private static final String LAUNCHER = System.getProperty("tidelog.launcher", "../tidelog");

  /** The launcher may have to build first. */
  private static final Duration START_LIMIT = Duration.ofMinutes(9);

  /** The id and the ports of a node. A single node does not listen on its controller port. */
  record Node(int id, int broker, int controller, int metrics) {}

  private final boolean isCluster;
  private final List<Node> nodes = new ArrayList<>();
  private final List<Process> processes = new ArrayList<>();

  /** Starts no node. One node is a single node, and more are a cluster of combined nodes. */
  Nodes(Path root, int count) throws IOException {
    super(root, count, Map.of());
    this.isCluster = count > 1;
    for (int id = 1; id <= count; id++) {
      nodes.add(
          new Node(
              id,
              port(id, /* isController= */ false),
              port(id, /* isController= */ true),
              Ports.free()));
    }
  }

  /** Starts all nodes under this {@code ulimit -n}, with these further settings. */
  void start(int descriptors, Map<String, String> more) throws IOException {
    start(descriptors, "256m", more);
  }

  void start(int descriptors, String heap, Map<String, String> more) throws IOException {
    for (Node node : nodes) {
      Map<String, String> settings = TestDurability.applyTo(securedSettingsOf(node));
      settings.putAll(more);
      Path file = fileOf(node.id(), "properties");
      Files.write(file, settings.entrySet().stream().map(Object::toString).toList());
      String script = "ulimit -n " + descriptors + " && exec \"$0\" serve \"$1\"";
      ProcessBuilder builder =
          new ProcessBuilder("bash", "-c", script, LAUNCHER, file.toString())
              .redirectErrorStream(true)
              .redirectOutput(logFile(node).toFile());
      Map<String, String> environment = builder.environment();
      environment.put("TIDELOG_HEAP", heap);
      environment.put("TIDELOG_CLASS_ARCHIVES", "use");
      environment.put("TIDELOG_JAVA_OPTS", Sample.isLongRun() ? "" : "-XX:TieredStopAtLevel=1");
      // For plugins that a test has.
      environment.put("CLASSPATH", Path.of("target", "test-classes").toAbsolutePath().toString());
      processes.add(builder.start());
    }
    for (Node node : nodes) {
      await()
          .atMost(START_LIMIT)
          .until(() -> !exits().isEmpty() || log(node).contains("Tidelog is ready"));
      assertThat(exits()).as(log(node)).isEmpty();
    }
  }

  /** Accepts all four users. */
  static String serverJaas() {
    return jaas(ADMIN)
        .replace(
            ";",
            List.of(ADMIN, BYSTANDER, USER, GUEST).stream()
                .map(user -> " user_" + user + "=\"" + PASSWORD + "\"")
                .collect(Collectors.joining("", "", ";")));
  }

  private Map<String, String> securedSettingsOf(Node node) {
    String jaas = serverJaas();
    Map<String, String> settings = isCluster ? membershipOf(node.id()) : new HashMap<>();
    settings.put("node.id", Integer.toString(node.id()));
    settings.put("log.dirs", directory(node.id()).toString());
    settings.put("listeners", "CLIENTS://" + loopback(node.broker()));
    settings.put(
        "listener.security.protocol.map", "CLIENTS:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT");
    settings.put("sasl.enabled.mechanisms", "PLAIN");
    settings.put("listener.name.clients.plain.sasl.jaas.config", jaas);
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("super.users", "User:" + ADMIN);
    settings.put("delegation.token.secret.key", "only-for-tests");
    settings.put("tidelog.metrics.address", loopback(node.metrics()));
    settings.put("offsets.topic.num.partitions", "3");
    settings.put("transaction.state.log.num.partitions", "3");
    settings.put("share.coordinator.state.topic.num.partitions", "3");
    settings.put("group.initial.rebalance.delay.ms", "0");
    settings.put("group.streams.initial.rebalance.delay.ms", "0");
    settings.put("group.consumer.heartbeat.interval.ms", "500");
    settings.put("group.consumer.min.heartbeat.interval.ms", "500");
    if (isCluster) {
      settings.put("tidelog.cluster.enable", "true");
      settings.merge("listeners", ",CONTROLLER://" + loopback(node.controller()), String::concat);
      settings.put("inter.broker.listener.name", "CLIENTS");
      settings.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
      settings.put("sasl.mechanism.controller.protocol", "PLAIN");
      settings.put("listener.name.controller.plain.sasl.jaas.config", jaas);

      String replicas = Integer.toString(nodes.size());
      settings.put("share.coordinator.state.topic.replication.factor", replicas);
      // An overloaded test machine must not cause an election.
      settings.put("controller.quorum.fetch.timeout.ms", "30000");
      settings.put("broker.session.timeout.ms", "30000");
    }
    return settings;
  }

  private static String jaas(String user) {
    return "org.apache.kafka.common.security.plain.PlainLoginModule required"
        + " username=\"%s\" password=\"%s\";".formatted(user, PASSWORD);
  }

  static String loopback(int port) {
    return "127.0.0.1:" + port;
  }

  /** A new map with the settings of a Java client that logs in as this user. */
  Map<String, Object> client(String user) {
    return new HashMap<>(
        Map.of(
            "bootstrap.servers",
            bootstrap(),
            "security.protocol",
            "SASL_PLAINTEXT",
            "sasl.mechanism",
            "PLAIN",
            "sasl.jaas.config",
            jaas(user)));
  }

  @Override
  public List<Integer> ids() {
    return nodes.stream().map(Node::id).toList();
  }

  List<Node> all() {
    return nodes;
  }

  boolean isCluster() {
    return isCluster;
  }

  /** A sentence for each node that is no longer running. */
  List<String> exits() {
    List<String> exits = new ArrayList<>();
    for (int i = 0; i < processes.size(); i++) {
      if (!processes.get(i).isAlive()) {
        exits.add("Node " + (i + 1) + " exited with code " + processes.get(i).exitValue());
      }
    }
    return exits;
  }

  /** Writes the stacks of each running node beside its log. They show why a node hangs. */
  void dumpThreads() throws IOException, InterruptedException {
    for (Node node : nodes) {
      Process dump =
          new ProcessBuilder(
                  ChildJvm.java().resolveSibling("jstack").toString(),
                  Long.toString(processes.get(node.id() - 1).pid()))
              .redirectErrorStream(true)
              .redirectOutput(fileOf(node.id(), "threads").toFile())
              .start();
      dump.waitFor(30, TimeUnit.SECONDS);
      dump.destroyForcibly();
    }
  }

  Path logFile(Node node) {
    return fileOf(node.id(), "log");
  }

  /** Read as Latin-1, because the file may end inside a character. */
  String log(Node node) throws IOException {
    return Files.readString(logFile(node), ISO_8859_1);
  }

  @Override
  public void close() {
    processes.forEach(Process::destroyForcibly);
    processes.forEach(process -> process.onExit().join());
  }
}
