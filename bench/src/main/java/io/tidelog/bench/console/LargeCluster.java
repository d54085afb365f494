package io.tidelog.bench.console;

import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.server.ConfiguredTidelog;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.ThreeNodes;
import io.tidelog.testkit.KafkaNode;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The times of {@code tidelog health} and of the pages' API calls on three nodes with 3,000
 * partitions and 1,000 groups: while all run, and while one is stopped with SIGSTOP. Half of the
 * partitions have one replica, so that the console must fetch them from other nodes.
 */
final class LargeCluster {
  private static final String WIDE = "wide";
  private static final int TOPIC_PARTITIONS = 50;
  private static final int REQUESTS = 2;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Figure RUNNING =
      Figure.of("slowest, beside the fastest", "ms").besideBaseline().valueAtMost(2000);
  private static final Figure HUNG =
      Figure.of("slowest, beside all running", "ms").besideBaseline().valueAtMost(2000);

  private final Path launcher;
  private final Report report;
  private final int topics;
  private final int groups;
  private final Map<Integer, Integer> consolePorts = new HashMap<>();

  LargeCluster(Path launcher, boolean isTrial, Report report) {
    this.launcher = launcher;
    this.report = report;
    this.topics = isTrial ? 1 : 30;
    this.groups = isTrial ? 10 : 1000;
  }

  void measure() throws Exception {
    for (int id : ThreeNodes.IDS) {
      consolePorts.put(id, Ports.free());
    }
    try (Scratch scratch = new Scratch();
        ThreeNodes nodes =
            ThreeNodes.start(
                member -> new ConfiguredTidelog(launcher, node -> withConsole(member.apply(node))),
                scratch.folder("cluster"))) {
      int asked = fill(nodes);
      int hung = asked % ThreeNodes.IDS.size() + 1;
      await(nodes, () -> isComplete(get(asked, "/api/groups?sort=lag"), "\"total\":" + groups));

      Map<String, Callable<?>> calls = calls(nodes, asked);
      Map<String, Double> running = new HashMap<>();
      for (var call : calls.entrySet()) {
        List<Double> times = times(call.getValue());
        running.put(call.getKey(), times.get(REQUESTS - 1));
        report.add(
            new Comparison(
                call.getKey(),
                RUNNING,
                times.subList(REQUESTS - 1, REQUESTS),
                times.subList(0, 1)));
      }

      signal("STOP", nodes.node(hung));
      try {
        for (var call : calls.entrySet()) {
          List<Double> slowest = times(call.getValue()).subList(REQUESTS - 1, REQUESTS);
          report.add(
              new Comparison(
                  "hung-" + call.getKey(), HUNG, slowest, List.of(running.get(call.getKey()))));
        }
        if (!get(asked, "/api/groups").contains("Node " + hung + " did not respond")) {
          throw new IOException("the console does not name the node that hangs");
        }
      } finally {
        signal("CONT", nodes.node(hung));
      }
    }
  }

  /** The long session keeps a hung node from being fenced, which would end the waits for it. */
  private KafkaNode withConsole(KafkaNode node) {
    int port = consolePorts.get(Integer.valueOf(node.settings().get("node.id")));
    return node.with(
        Map.of(
            "tidelog.console.address", "127.0.0.1:" + port,
            "broker.session.timeout.ms", "600000",
            "replica.lag.time.max.ms", "600000",
            "offsets.topic.replication.factor", "3",
            "transaction.state.log.replication.factor", "3"));
  }

  /** Returns the active controller. Another node hangs, so that no election disturbs the times. */
  private int fill(ThreeNodes nodes) throws Exception {
    int timeoutMs = (int) TIMEOUT.toMillis();
    Map<String, Object> settings = new HashMap<>();
    settings.put("bootstrap.servers", nodes.bootstrap());
    settings.put("reconnect.backoff.max.ms", 100);
    settings.put("default.api.timeout.ms", timeoutMs);
    try (Admin admin = Admin.create(settings)) {
      await(nodes, () -> admin.describeCluster().nodes().get().size() == ThreeNodes.IDS.size());
      List<NewTopic> all = new ArrayList<>();
      all.add(new NewTopic(WIDE, topics * TOPIC_PARTITIONS, (short) 1));
      for (int n = 0; n < topics; n++) {
        all.add(new NewTopic("topic-" + n, TOPIC_PARTITIONS, (short) 3));
      }
      admin.createTopics(all).all().get();

      settings.put("batch.size", 1024);
      settings.put("max.block.ms", timeoutMs);
      List<Future<?>> results = new ArrayList<>();
      try (var producer = producer(settings)) {
        for (NewTopic topic : all) {
          for (int index = 0; index < topic.numPartitions(); index++) {
            results.add(producer.send(new ProducerRecord<>(topic.name(), index, "key", "value")));
          }
        }
      }
      settings.put("transactional.id", "payer");
      try (var producer = producer(settings)) {
        producer.initTransactions();
      }
      for (int n = 0; n < groups; n++) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (int index = 0; index < TOPIC_PARTITIONS; index++) {
          offsets.put(new TopicPartition("topic-" + n % topics, index), new OffsetAndMetadata(0));
        }
        offsets.put(new TopicPartition(WIDE, n), new OffsetAndMetadata(0));
        admin.alterConsumerGroupOffsets("group-" + n, offsets).all().get();
      }
      for (Future<?> result : results) {
        result.get();
      }
      return admin.describeMetadataQuorum().quorumInfo().get().leaderId();
    }
  }

  private static KafkaProducer<String, String> producer(Map<String, Object> settings) {
    return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
  }

  /** By row name. */
  private Map<String, Callable<?>> calls(ThreeNodes nodes, int asked) throws IOException {
    String group = groupOf(asked);
    Map<String, String> paths = new LinkedHashMap<>();
    paths.put("health-api", "/api/health/cluster");
    paths.put("overview", "/api/overview");
    paths.put("cluster", "/api/cluster");
    paths.put("topics", "/api/topics?sort=size");
    paths.put("topic", "/api/topics/" + WIDE);
    paths.put("partitions", "/api/topics/" + WIDE + "/partitions?sort=offsets");
    paths.put("replicas", "/api/topics/topic-0/partitions");
    paths.put("records", "/api/topics/" + WIDE + "/records");
    paths.put("search", "/api/topics/" + WIDE + "/records?q=absent");
    paths.put("log", "/api/topics/topic-0/partitions/0/log");
    paths.put("groups", "/api/groups?sort=lag");
    paths.put("group", "/api/group?id=" + group);
    paths.put("transactions", "/api/transactions");
    paths.put("open-txns", "/api/transactions/open");
    paths.put("users", "/api/users");
    paths.put("quotas", "/api/quotas");
    paths.put("scrape", "/metrics");
    Map<String, Callable<?>> calls = new LinkedHashMap<>();
    calls.put("health", () -> health(nodes.node(asked)));
    paths.forEach((name, path) -> calls.put(name, () -> get(asked, path)));
    return calls;
  }

  /** A node's metrics have only the groups that it coordinates. */
  private String groupOf(int node) throws IOException {
    String metrics = get(node, "/metrics");
    for (int n = 0; n < groups; n++) {
      if (metrics.contains("\"group-" + n + "\"")) {
        return "group-" + n;
      }
    }
    throw new IOException("node " + node + " coordinates no group");
  }

  /** In milliseconds, the fastest first. */
  private static List<Double> times(Callable<?> call) throws Exception {
    List<Double> times = new ArrayList<>();
    for (int i = 0; i < REQUESTS; i++) {
      long startNs = System.nanoTime();
      call.call();
      times.add((System.nanoTime() - startNs) / 1e6);
    }
    return times.stream().sorted().toList();
  }

  /** Exit code 1 is a finding, and any other an error. */
  private String health(RunningServer node) throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(launcher.toString(), "health", "--bootstrap", "127.0.0.1:" + node.port())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() > 1 || !output.contains("partitions")) {
      throw new IOException("tidelog health failed: " + output);
    }
    return output;
  }

  private String get(int node, String path) throws IOException {
    URI address = URI.create("http://127.0.0.1:" + consolePorts.get(node) + path);
    HttpURLConnection http = (HttpURLConnection) address.toURL().openConnection(Proxy.NO_PROXY);
    http.setReadTimeout((int) TIMEOUT.toMillis());
    if (http.getResponseCode() != HttpURLConnection.HTTP_OK) {
      throw new IOException("GET " + path + " returned status " + http.getResponseCode());
    }
    try (InputStream body = http.getInputStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static boolean isComplete(String response, String expected) {
    return response.contains(expected) && response.contains("\"missing\":[]");
  }

  private static void signal(String name, RunningServer node)
      throws IOException, InterruptedException {
    if (new ProcessBuilder("bash", "-c", "kill -" + name + " " + node.pid()).start().waitFor()
        != 0) {
      throw new IOException("SIG" + name + " did not reach process " + node.pid());
    }
  }

  private static void await(ThreeNodes nodes, Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!condition.call()) {
      nodes.requireAlive();
      if (System.nanoTime() - deadline > 0) {
        throw new IOException("the cluster was not ready after " + TIMEOUT);
      }
      LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
    }
  }
}
