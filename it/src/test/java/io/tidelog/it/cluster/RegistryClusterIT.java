package io.tidelog.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tidelog.cli.Tidelog;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.it.RegistryNode;
import io.tidelog.it.cluster.ProcessCluster.Program;
import io.tidelog.registry.store.Nodes;
import io.tidelog.schemas.source.Registry;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.Sample;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.utils.Utils;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Eight clients register on three nodes, which are killed or upgraded. */
@Tag("cluster")
class RegistryClusterIT {
  private static final int CLIENTS = 8;
  private static final int KILLS = Integer.getInteger("tidelog.rounds", Sample.isLongRun() ? 4 : 1);

  @TempDir Path root;

  private final Map<Integer, String> urls = new TreeMap<>();

  /** Of every response. */
  private final Map<Integer, String> schemasOfIds = new ConcurrentHashMap<>();

  private final Map<String, Integer> idsOfVersions = new ConcurrentHashMap<>();
  private final Map<Integer, JsonNode> firstResponses = new ConcurrentHashMap<>();
  private final AtomicInteger numbers = new AtomicInteger();
  private volatile boolean isDone;

  private static JsonNode request(int number, int padding) {
    return Nodes.object()
        .put(
            "schema",
            "{\"type\":\"record\",\"name\":\"R\",\"doc\":\""
                + number
                + "é".repeat(padding)
                + "\",\"fields\":[]}");
  }

  private static JsonNode ok(String url, String method, String path, JsonNode body)
      throws IOException {
    Registry.Response response = RegistryNode.send(url, method, path, body);
    assertThat(response.status()).as(path + response).isEqualTo(200);
    return response.body();
  }

  /** Returns the path of the version. */
  private String register(String url, String subject, JsonNode request) throws IOException {
    JsonNode added = ok(url, "POST", "/subjects/" + subject + "/versions", request);
    String text = request.get("schema").asText();
    assertThat(schemasOfIds.computeIfAbsent(added.get("id").asInt(), id -> text)).isEqualTo(text);
    String path = "/subjects/" + subject + "/versions/" + added.get("version");
    assertThat(idsOfVersions.putIfAbsent(path, added.get("id").asInt())).as(path).isNull();
    return path;
  }

  private Void load(int client) {
    Random random = new Random(client);
    while (!isDone) {
      try {
        int number = numbers.incrementAndGet();
        String path =
            register(urls.get(1 + random.nextInt(3)), "s" + number % 50, request(number, 0));
        assertThat(ok(urls.get(1 + random.nextInt(3)), "GET", path, null).get("id").asInt())
            .isEqualTo(idsOfVersions.get(path));
      } catch (IOException nodeIsDown) {
        // The result is in doubt.
      }
      LockSupport.parkNanos(20_000_000);
    }
    return null;
  }

  private void start(ProcessCluster cluster, int... ids) throws Exception {
    start(Program.TIDELOG, cluster, ids);
  }

  private void start(Program program, ProcessCluster cluster, int... ids) throws Exception {
    for (int id : ids) {
      Map<String, String> settings = cluster.settingsOf(id);
      settings.put("tidelog.registry.address", urls.get(id));
      cluster.launch(program, id, settings, List.of());
    }
    for (int id : ids) {
      cluster.awaitReady(id);
      soon().ignoreExceptions().until(() -> ok(urls.get(id), "GET", "/config", null).isObject());
    }
  }

  private static ConditionFactory soon() {
    return await().atMost(Duration.ofMinutes(2));
  }

  private void assertHasAll(Collection<String> nodes) throws IOException {
    Set<Map<String, Integer>> states = new HashSet<>();
    for (String url : nodes) {
      Map<String, Integer> stored = new HashMap<>();
      for (int subject = 0; subject < 50; subject++) {
        for (JsonNode one : ok(url, "GET", "/schemas?subjectPrefix=s" + subject, null)) {
          stored.put(
              "/subjects/" + one.get("subject").asText() + "/versions/" + one.get("version"),
              one.get("id").asInt());
          assertThat(
                  schemasOfIds.computeIfAbsent(
                      one.get("id").asInt(), id -> one.get("schema").asText()))
              .isEqualTo(one.get("schema").asText());
        }
      }
      assertThat(stored).containsAllEntriesOf(idsOfVersions);
      states.add(stored);
    }
    assertThat(states).hasSize(1);
  }

  private static int tidelog(String... arguments) {
    return Tidelog.run(
        new Streams(
            InputStream.nullInputStream(), System.out, System.out, Streams.ErrorOutput.REDIRECTED),
        null,
        arguments);
  }

  private static long segmentBytes(Path node) throws IOException {
    try (Stream<Path> files = Files.list(node.resolve("_schemas-0"))) {
      return files
          .filter(file -> file.toString().endsWith(".log"))
          .mapToLong(file -> file.toFile().length())
          .sum();
    }
  }

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void no_id_is_given_twice_and_no_version_is_lost_through_kills_compaction_and_a_restore()
      throws Exception {
    for (int id = 1; id <= 3; id++) {
      urls.put(id, "127.0.0.1:" + Ports.free());
    }
    String store = root.resolve("store").toUri().toString();
    Map<String, String> settings =
        Map.of(
            "tidelog.backup.location",
            store,
            "tidelog.backup.interval.ms",
            "1000",
            "log.cleaner.backoff.ms",
            "200");
    Path restored = root.resolve("restored");
    Map<String, Integer> backedUp;
    try (ProcessCluster cluster = new ProcessCluster(root, 3, settings)) {
      start(cluster, 1, 2, 3);
      ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
      List<Future<Void>> clients =
          IntStream.range(0, CLIENTS)
              .mapToObj(client -> threads.submit(() -> load(client)))
              .toList();
      try {
        for (int kill = 0; kill <= KILLS && clients.stream().noneMatch(Future::isDone); kill++) {
          int before = idsOfVersions.size();
          soon()
              .until(() ->
                  idsOfVersions.size() > before + 100 || clients.stream().anyMatch(Future::isDone));
          if (kill == KILLS - 1) {
            cluster.killAll();
            start(cluster, 1, 2, 3);
          } else if (kill < KILLS) {
            soon().ignoreExceptions().until(() -> partition(cluster).isr().size() == 3);
            int leader = partition(cluster).leader().id();
            cluster.kill(leader);
            start(cluster, leader);
          }
        }
      } finally {
        isDone = true;
        threads.shutdown();
      }
      for (Future<Void> client : clients) {
        client.get();
      }
      assertHasAll(urls.values());

      // The highest ids are deleted for good, and compaction removes their records.
      for (String url : urls.values()) {
        idsOfVersions.remove(register(url, "gone", request(numbers.incrementAndGet(), 500_000)));
      }
      ok(urls.get(1), "DELETE", "/subjects/gone", null);
      ok(urls.get(2), "DELETE", "/subjects/gone?permanent=true", null);
      cluster
          .admin()
          .incrementalAlterConfigs(
              Map.of(
                  new ConfigResource(ConfigResource.Type.TOPIC, "_schemas"),
                  Map.of(
                          "segment.ms",
                          "100",
                          "delete.retention.ms",
                          "0",
                          "min.cleanable.dirty.ratio",
                          "0")
                      .entrySet()
                      .stream()
                      .map(one ->
                          new AlterConfigOp(
                              new ConfigEntry(one.getKey(), one.getValue()),
                              AlterConfigOp.OpType.SET))
                      .toList()))
          .all()
          .get();
      for (int id : cluster.ids()) {
        soon()
            .pollInterval(Duration.ofMillis(300))
            .until(() ->
                ok(urls.get(id), "PUT", "/mode", Nodes.object().put("mode", "READWRITE")).isObject()
                    && segmentBytes(cluster.directory(id)) < 1_000_000);
      }
      cluster.killAll();
      start(cluster, 1, 2, 3);
      register(urls.get(3), "s0", request(numbers.incrementAndGet(), 0));
      assertHasAll(urls.values());
      soon().until(() -> tidelog("health", "-b", cluster.bootstrap()) == 0);

      backedUp = Map.copyOf(idsOfVersions);
      soon()
          .pollInterval(Duration.ofSeconds(1))
          .ignoreExceptions()
          .untilAsserted(() -> {
            Utils.delete(restored.toFile());
            assertThat(tidelog("restore", store, "--data", restored.toString(), "--execute"))
                .isZero();
            try (RegistryNode node = RegistryNode.start(restored)) {
              assertHasAll(List.of(node.server().url()));
            }
          });
      for (int later = 0; later < 20; later++) {
        register(urls.get(1), "after", request(numbers.incrementAndGet(), 0));
      }
    }
    idsOfVersions.keySet().retainAll(backedUp.keySet());
    try (RegistryNode node = RegistryNode.start(restored)) {
      register(node.server().url(), "s1", request(numbers.incrementAndGet(), 0));
      assertHasAll(List.of(node.server().url()));
    }
    System.out.println(
        "REGISTRY " + idsOfVersions.size() + " versions of " + numbers + " attempts");
  }

  /** Schemas whose text or GUID depends on how a node prints and compares them. */
  private static JsonNode unusual(int number) {
    String oneof = "oneof how { string card = 2; }";
    String field = "int64 total" + number / 4 + " = 1;";
    String message = "syntax = \"proto3\"; message M { %s map<string, N> tags = 3; message N {} }";
    ObjectNode protobuf = Nodes.object().put("schemaType", "PROTOBUF");
    return switch (number % 4) {
      case 0 -> protobuf.put("schema", message.formatted(oneof + field));
      case 1 -> protobuf.put("schema", message.formatted(field + oneof));
      case 2 ->
          Nodes.object().put("schema", "{\"z\": " + number + ", \"a\": 1, \"type\": \"int\"}");
      default ->
          ((ObjectNode) request(number, 0))
              .set("metadata", Nodes.parse("{\"sensitive\": [\"z\", \"a\"]}"));
    };
  }

  /** Every response to one request has the same id, version, text and GUID. */
  private void registerAsBefore(String url, int number) throws IOException {
    String path =
        "/subjects/u%d-%d/versions?normalize=%b"
            .formatted(number / 4, Math.max(1, number % 4), number / 4 % 2 == 1);
    JsonNode added = ok(url, "POST", path, unusual(number));
    assertThat(added).as(path).isEqualTo(firstResponses.computeIfAbsent(number, first -> added));
    assertThat(ok(url, "POST", path.replace("/versions", ""), unusual(number))).isEqualTo(added);
    String text = added.get("schema").asText();
    assertThat(schemasOfIds.computeIfAbsent(added.get("id").asInt(), id -> text)).isEqualTo(text);
  }

  private Void registerNewAndOld(int client) {
    Random random = new Random(client);
    while (!isDone) {
      try {
        int number =
            random.nextBoolean() ? numbers.incrementAndGet() : random.nextInt(numbers.get() + 1);
        registerAsBefore(urls.get(1 + random.nextInt(3)), number);
      } catch (IOException nodeIsDown) {
        // The result is in doubt.
      }
      LockSupport.parkNanos(200_000_000);
    }
    return null;
  }

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  @Tag("long")
  void no_id_changes_or_is_given_twice_while_a_cluster_of_release_08_is_upgraded()
      throws Exception {
    for (int id = 1; id <= 3; id++) {
      urls.put(id, "127.0.0.1:" + Ports.free());
    }
    try (ProcessCluster cluster =
        new ProcessCluster(root, 3, Map.of("auto.leader.rebalance.enable", "false"))) {
      start(Program.RELEASE_0_8, cluster, 1, 2, 3);
      soon().ignoreExceptions().until(() -> partition(cluster).isr().size() == 3);
      List<Integer> replicas = partition(cluster).replicas().stream().map(Node::id).toList();
      ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
      List<Future<Void>> clients =
          IntStream.range(0, CLIENTS)
              .mapToObj(client -> threads.submit(() -> registerNewAndOld(client)))
              .toList();
      try {
        awaitRegistrations(clients);
        restart(Program.TIDELOG, cluster, replicas.get(1));
        awaitRegistrations(clients);
        // The upgraded node leads, also while the last old node is down.
        restart(Program.RELEASE_0_8, cluster, replicas.get(0));
        assertThat(partition(cluster).leader().id()).isEqualTo(replicas.get(1));
        awaitRegistrations(clients);
        restart(Program.TIDELOG, cluster, replicas.get(2));
        assertThat(cluster.stop(replicas.get(0))).isZero();
        awaitRegistrations(clients);
        start(Program.RELEASE_0_8, cluster, replicas.get(0));
        soon().ignoreExceptions().until(() -> partition(cluster).isr().size() == 3);
        // The old node leads again.
        restart(Program.TIDELOG, cluster, replicas.get(1));
        assertThat(partition(cluster).leader().id()).isEqualTo(replicas.get(0));
        for (int number : List.copyOf(firstResponses.keySet())) {
          registerAsBefore(urls.get(replicas.get(0)), number);
        }
        restart(Program.TIDELOG, cluster, replicas.get(0));
        awaitRegistrations(clients);
      } finally {
        isDone = true;
        threads.shutdown();
      }
      for (Future<Void> client : clients) {
        client.get();
      }
      for (int number : firstResponses.keySet()) {
        registerAsBefore(urls.get(1 + number % 3), number);
      }
    }
    System.out.println("REGISTRY " + firstResponses.size() + " requests kept their responses");
  }

  private void restart(Program program, ProcessCluster cluster, int id) throws Exception {
    assertThat(cluster.stop(id)).isZero();
    start(program, cluster, id);
    soon().ignoreExceptions().until(() -> partition(cluster).isr().size() == 3);
  }

  private void awaitRegistrations(List<Future<Void>> clients) {
    int before = firstResponses.size();
    soon()
        .until(
            () -> firstResponses.size() > before + 60 || clients.stream().anyMatch(Future::isDone));
  }

  private static TopicPartitionInfo partition(ProcessCluster cluster) throws Exception {
    return cluster
        .admin()
        .describeTopics(List.of("_schemas"))
        .allTopicNames()
        .get()
        .get("_schemas")
        .partitions()
        .get(0);
  }
}
