package io.tidelog.console.pages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.console.testing.ApiClient;
import io.tidelog.console.testing.Browser;
import io.tidelog.console.testing.Response;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * The consoles of two brokers, after a third has stopped. Broker 1 is also the controller.
 *
 * <pre>
 * orders-0  replicas 1, 2, 3  under-replicated
 * orders-1  replicas 2, 1, 3  under-replicated
 * pair-0    replicas 2, 3     under min ISR
 * remote-0  replica 2
 * remote-1  replica 3         offline
 * </pre>
 */
class ClusterPagesTest {
  @TempDir static Path directory;
  private static int controllerPort;
  private static TestConsole one;
  private static TestConsole two;

  @BeforeAll
  static void start() throws Exception {
    controllerPort = Ports.free();
    one = node(1);
    two = node(2);
    try (TestConsole three = node(3)) {
      Map<String, String> twoInSync = Map.of("min.insync.replicas", "2");
      one.admin()
          .createTopics(
              List.of(
                  new NewTopic("orders", Map.of(0, List.of(1, 2, 3), 1, List.of(2, 1, 3)))
                      .configs(twoInSync),
                  new NewTopic("pair", Map.of(0, List.of(2, 3))).configs(twoInSync),
                  new NewTopic("remote", Map.of(0, List.of(2), 1, List.of(3))),
                  new NewTopic("__consumer_offsets", Map.of(0, List.of(1)))))
          .all()
          .get();
      for (TestConsole node : List.of(one, two, three)) {
        eventually(() ->
            assertThat(node.get("/api/cluster").json().get("partitions").asInt()).isEqualTo(6));
      }
      assertThat(one.get("/api/cluster").json().get("problems")).isEmpty();
      assertThat(produce(one, "orders", 0).status()).isEqualTo(201);
    }
    for (TestConsole node : List.of(one, two)) {
      eventually(() -> {
        JsonNode cluster = node.get("/api/cluster").json();
        assertThat(cluster.at("/nodes/2/state").asText()).isEqualTo("fenced");
        assertThat(cluster.get("problems")).hasSize(4);
      });
    }
    for (int partition : List.of(0, 0, 1)) {
      assertThat(produce(one, "orders", partition).status()).isEqualTo(201);
    }
  }

  private static TestConsole node(int id) throws IOException {
    return TestConsole.secured(
        directory.resolve("node-" + id), TestNodes.settings(id, Ports.free(), controllerPort));
  }

  @AfterAll
  static void stop() throws IOException {
    try {
      two.close();
    } finally {
      one.close();
    }
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(Duration.ofMinutes(1)).pollDelay(Duration.ZERO).untilAsserted(assertion);
  }

  private static Response produce(TestConsole node, String topic, int partition) {
    return node.send(
        "POST", "/api/topics/" + topic + "/records", Map.of("partition", partition, "value", "v"));
  }

  @Test
  void the_cluster_lists_its_nodes_and_the_worst_partitions_first() {
    JsonNode cluster = two.get("/api/cluster").json();
    assertThat(cluster.get("activeController").asInt()).isEqualTo(1);
    assertThat(cluster.get("nodes").findValuesAsText("state"))
        .containsExactly("unfenced", "unfenced", "fenced");
    assertThat(cluster.get("nodes").findValuesAsText("leaders")).containsExactly("2", "3", "0");
    assertThat(cluster.at("/nodes/0/roles").toString()).isEqualTo("[\"broker\",\"controller\"]");
    assertThat(
            List.of("offline", "underMinIsr", "underReplicated").stream()
                .map(name -> cluster.get(name).asInt()))
        .containsExactly(1, 1, 3);
    assertThat(cluster.get("problems").findValuesAsText("topic"))
        .containsExactly("remote", "pair", "orders", "orders");
    assertThat(cluster.get("problems").findValuesAsText("state"))
        .containsExactly("offline", "under-min-isr", "under-replicated", "under-replicated");
    assertThat(two.as("bob", "bob-secret").get("/api/cluster").status()).isEqualTo(403);
  }

  @Test
  void a_group_of_another_node_is_explained_without_the_topics_that_the_user_may_not_see() {
    new Clients(one).commit("audit", "orders", 0, 0);
    String path = "/api/group/explanation?id=audit";
    assertThat(two.get(path).text()).contains("no-members", "orders");

    ApiClient bob = two.as("bob", "bob-secret");
    assertThat(bob.get(path).status()).isEqualTo(403);
    var group = new ResourcePattern(ResourceType.GROUP, "audit", PatternType.LITERAL);
    var describe =
        new AccessControlEntry("User:bob", "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW);
    Clients.join(one.admin().createAcls(List.of(new AclBinding(group, describe))).all());
    for (ApiClient asBob : List.of(bob, one.as("bob", "bob-secret"))) {
      eventually(
          () -> assertThat(asBob.get(path).text()).contains("no-members").doesNotContain("orders"));
    }

    new Clients(one).commit("audit", "orders", 0, 1_000_000);
    for (TestConsole console : List.of(one, two)) {
      assertThat(console.get("/api/group-problems").text()).contains("audit", "committed-past-end");
      assertThat(console.as("bob", "bob-secret").get("/api/group-problems").text())
          .doesNotContain("audit");
    }
    new Clients(one).commit("audit", "orders", 0, 0);
  }

  @Test
  void a_topics_clients_come_from_all_nodes_and_need_describe_on_the_cluster() {
    Map<String, Object> configs = one.clientProperties();
    configs.put("client.id", "reader");
    try (var consumer = TestClients.consumer(configs)) {
      TopicPartition ledByTwo = new TopicPartition("orders", 1);
      consumer.assign(List.of(ledByTwo));
      consumer.seek(ledByTwo, 0);
      TestClients.readToEnd(consumer, ledByTwo);
    }
    JsonNode listed = one.get("/api/topics/orders/clients").json();
    assertThat(listed.findValuesAsText("clientId")).containsExactly("reader");
    assertThat(listed.at("/clients/0/user").asText()).isEqualTo("User:admin");
    assertThat(listed.at("/missing/0/node").asInt()).isEqualTo(3);
    assertThat(one.as("bob", "bob-secret").get("/api/topics/orders/clients").text())
        .contains("cluster");
    assertThat(one.as("bob", "bob-secret").get("/api/topics/orders/clients").status())
        .isEqualTo(403);
  }

  @Test
  void the_leader_knows_the_lag_of_a_stopped_follower_and_other_nodes_ask_the_running_replicas() {
    String path = "/api/topics/orders/partitions/0";
    JsonNode onLeader = one.get(path).json().get("replication");
    assertThat(onLeader.get("leader").asInt()).isEqualTo(1);
    assertThat(onLeader.findValuesAsText("inSync")).containsExactly("true", "true", "false");
    assertThat(onLeader.findValuesAsText("lag")).containsExactly("0", "0", "2");
    eventually(() ->
        assertThat(two.get(path).json().findValuesAsText("logEndOffset"))
            .containsExactly("3", "3", "null"));
  }

  @Test
  void a_node_lists_partitions_that_it_does_not_hold_and_says_where_they_are() {
    JsonNode partitions = one.get("/api/topics/remote/partitions?sort=size&desc").json();
    assertThat(partitions.findValuesAsText("local")).containsExactly("false", "false");
    assertThat(partitions.findValuesAsText("leader")).containsExactly("2", "null");
    assertThat(one.get("/api/topics/remote").json().get("offlinePartitions").asInt()).isEqualTo(1);
    assertThat(one.get("/api/topics/remote/partitions/0/log").toString())
        .startsWith("404")
        .contains("on the brokers [2]");
    assertThat(one.get("/api/topics/remote/partitions/2").text()).contains("has no partition 2");
  }

  @Test
  void a_record_goes_to_its_leader_only_if_the_user_may_write() throws Exception {
    one.admin().createAcls(List.of(forAlice(AclOperation.DESCRIBE))).all().get();
    ApiClient alice = one.as("alice", "alice-secret");
    eventually(() -> assertThat(alice.get("/api/topics/remote").status()).isEqualTo(200));
    Map<String, Object> record = Map.of("partition", 0, "value", "from alice");
    assertThat(alice.send("POST", "/api/topics/remote/records", record).status()).isEqualTo(403);

    one.admin().createAcls(List.of(forAlice(AclOperation.WRITE))).all().get();
    eventually(() ->
        assertThat(alice.send("POST", "/api/topics/remote/records", record).status())
            .isEqualTo(201));
    assertThat(two.get("/api/topics/remote/records").json().findValuesAsText("text"))
        .containsExactly("from alice");

    assertThat(produce(one, "pair", 0).toString())
        .startsWith("503")
        .contains("NOT_ENOUGH_REPLICAS");
    assertThat(produce(one, "remote", 1).status()).isEqualTo(503);
    assertThat(produce(one, "__consumer_offsets", 0).status()).isEqualTo(400);
    assertThat(produce(two, "__consumer_offsets", 0).status()).isEqualTo(400);
  }

  @Test
  void a_record_that_goes_to_another_leader_counts_against_the_users_quota() throws Exception {
    AclBinding write =
        new AclBinding(
            new ResourcePattern(ResourceType.TOPIC, "pair", PatternType.LITERAL),
            new AccessControlEntry("User:bob", "*", AclOperation.WRITE, AclPermissionType.ALLOW));
    ClientQuotaAlteration quota =
        new ClientQuotaAlteration(
            new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, "bob")),
            List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1.0)));
    one.admin().alterClientQuotas(List.of(quota)).all().get();
    one.admin().createAcls(List.of(write)).all().get();
    ApiClient bob = one.as("bob", "bob-secret");
    eventually(() -> assertThat(bob.get("/api/topics/pair").status()).isEqualTo(200));
    Map<String, Object> record = Map.of("partition", 0, "value", "v".repeat(1000));

    assertThat(bob.send("POST", "/api/topics/pair/records", record).text())
        .as("the leader's response")
        .contains("NOT_ENOUGH_REPLICAS");
    assertThat(bob.send("POST", "/api/topics/pair/records", record).status()).isEqualTo(429);
  }

  @Test
  void the_metadata_directory_is_private_on_controllers_and_brokers() throws IOException {
    for (String node : List.of("node-1", "node-2")) {
      assertThat(Files.getPosixFilePermissions(directory.resolve(node + "/__cluster_metadata-0")))
          .isEqualTo(PosixFilePermissions.fromString("rwx------"));
    }
  }

  private static AclBinding forAlice(AclOperation operation) {
    return new AclBinding(
        new ResourcePattern(ResourceType.TOPIC, "remote", PatternType.LITERAL),
        new AccessControlEntry("User:alice", "*", operation, AclPermissionType.ALLOW));
  }

  @Test
  void a_partition_without_a_leader_is_unknown_and_its_fenced_replica_is_named() throws Exception {
    var offsets = Map.of(new TopicPartition("remote", 1), new OffsetAndMetadata(0));
    one.admin().alterConsumerGroupOffsets("billing", offsets).all().get();
    String fenced = "Node 3 is fenced, and some of its partitions have no leader.";

    JsonNode group = one.get("/api/group?id=billing").json();
    assertThat(group.get("lag").isNull()).isTrue();
    assertThat(group.get("unknownPartitions").asInt()).isEqualTo(1);
    for (String path : List.of("/api/groups", "/api/topics/remote", "/api/topics/remote/records")) {
      eventually(() ->
          assertThat(two.get(path).json().findValuesAsText("reason")).containsExactly(fenced));
    }
    assertThat(one.get("/api/topics/remote/partitions/1").json().get("endOffset").isNull())
        .isTrue();
    Clients.assertError(one.get("/api/topics/remote/records?partition=1"), 503, fenced);
    Clients.assertError(
        one.send("POST", "/api/group/plan?id=billing", Map.of("to", "end")), 503, fenced);
  }

  @Test
  void the_metrics_have_replicas_isr_and_lag_under_kafkas_names() {
    String pair = "{topic=\"pair\",partition=\"0\"} ";
    assertThat(two.get("/metrics").text().lines())
        .contains(
            "kafka_cluster_partition_replicascount" + pair + 2,
            "kafka_cluster_partition_insyncreplicascount" + pair + 1,
            "kafka_cluster_partition_underreplicated" + pair + 1,
            "kafka_cluster_partition_underminisr" + pair + 1,
            "kafka_cluster_partition_atminisr" + pair + 0,
            "kafka_server_replicamanager_underreplicatedpartitions 2",
            "kafka_server_replicamanager_underminisrpartitioncount 1",
            "kafka_server_replicamanager_atminisrpartitioncount 2",
            "kafka_server_replicamanager_isrshrinks_total 2",
            "kafka_server_fetcherlagmetrics_consumerlag{topic=\"orders\",partition=\"0\"} 0",
            "kafka_controller_kafkacontroller_offlinepartitionscount 0");
    assertThat(one.get("/metrics").text())
        .contains("kafka_controller_kafkacontroller_offlinepartitionscount 1\n")
        .doesNotContain(pair);
  }

  /** The values of the series that begin with this text, on broker 1 and then on broker 2. */
  private static List<Double> values(String scrapes, String series) {
    return scrapes
        .lines()
        .filter(line -> line.startsWith(series))
        .map(line -> Double.valueOf(line.substring(line.lastIndexOf(' '))))
        .toList();
  }

  @Test
  void the_exporters_metrics_have_each_topic_and_partition_once_even_without_a_leader() {
    String scrapes = one.get("/metrics").text() + two.get("/metrics").text();
    assertThat(values(scrapes, "kafka_broker_info{id=\"2\",address=\"127.0.0.1:"))
        .containsExactly(1.0);
    assertThat(values(scrapes, "kafka_topic_partition_leader{topic=\"remote\""))
        .containsExactly(2.0);
    assertThat(values(scrapes, "kafka_topic_partitions{topic=\"orders\"")).containsExactly(2.0);
    String orders = "kafka_topic_partition_%s{topic=\"orders\"";
    assertThat(values(scrapes, orders.formatted("replicas"))).containsExactly(3.0, 3.0);
    assertThat(values(scrapes, orders.formatted("in_sync_replica"))).containsExactly(2.0, 2.0);
    assertThat(values(scrapes, orders.formatted("under_replicated_partition")))
        .containsExactly(1.0, 1.0);
    assertThat(values(scrapes, "kafka_topic_partition_leader_is_preferred{topic=\"remote\""))
        .containsExactly(0.0, 1.0);
  }

  @Test
  void the_leader_and_an_observer_report_their_own_part_in_the_quorum() {
    String scrapes = one.get("/metrics").text() + two.get("/metrics").text();
    String raft = "kafka_server_raftmetrics_";
    assertThat(scrapes)
        .containsSubsequence("{current_state=\"leader\"} 1", "{current_state=\"observer\"} 1");
    assertThat(values(scrapes, raft + "current_leader")).containsExactly(1.0, 1.0);
    assertThat(values(scrapes, raft + "current_vote")).containsExactly(1.0, -1.0);
    for (String name : List.of("current_epoch", "high_watermark", "log_end_offset")) {
      assertThat(values(scrapes, raft + name)).as(name).hasSize(2).allMatch(value -> value > 0);
    }
    assertThat(values(scrapes, raft + "append_records_rate").get(0)).isPositive();
    assertThat(values(scrapes, raft + "commit_latency_avg").get(0)).isNotNaN();
    assertThat(values(scrapes, raft + "fetch_records_rate").get(1)).isPositive();
    assertThat(values(two.get("/metrics").text(), "kafka_server_raftchannelmetrics_"))
        .hasSize(4)
        .allMatch(value -> value > 0);
  }

  @Nested
  class InTheBrowser {
    @RegisterExtension final Browser browser = Browser.shared();

    @Test
    void a_page_behind_a_tls_proxy_links_to_other_consoles_with_tls() {
      browser.open(one.url("/cluster"));
      String links =
          """
          const main = document.querySelector('script[type=module]').src
          return import(new URL('bytes/elsewhere.js', main)).then(({ linkTo }) => [
            linkTo('http://a:1', 'https:'), linkTo('http://b:1', 'http:'),
            linkTo('https://c:1', 'http:'), linkTo('http://127.0.0.1:1', 'https:')].join(' '))
          """;
      assertThat(browser.script(links))
          .isEqualTo("https://a:1 http://b:1 https://c:1 http://127.0.0.1:1");
    }

    @Test
    void the_cluster_page_leads_to_the_replicas_of_a_partition() {
      browser.open(one.url("/cluster"));
      browser.type(browser.field("User name"), "admin");
      browser.type(browser.field("Password"), "admin-secret");
      browser.clickText("Log in");
      browser.awaitText("[aria-label=Nodes] tbody tr:first-child", "active controller");
      browser.awaitText("[aria-label=Nodes] tbody tr:last-child", "down");
      browser.screenshot("cluster");

      browser.clickText("orders-0");
      browser.awaitText("[aria-label=Replicas] tbody tr:last-child", "out of sync");
      assertThat(browser.text("[aria-label=Replicas] tbody tr:last-child td:last-child"))
          .isEqualTo("2");
      browser.awaitText("Timeline");
      browser.screenshot("cluster-partition");

      browser.open(one.url("/topics/orders?tab=partitions"));
      browser.awaitText("[aria-label=Partitions] tbody tr:last-child", "2, 1, 3");
      browser.screenshot("cluster-topic");

      browser.clickText("Topics");
      browser.awaitText("[aria-label=Topics]", "2 under-replicated");
      browser.screenshot("cluster-topics");
      browser.clickText("remote");
      browser.awaitText("Node 3 is fenced");
      browser.screenshot("cluster-records");
      browser.clickText("Partitions");
      browser.clickText("Replicas");
      browser.awaitText("This node has no replica");
      browser.screenshot("cluster-elsewhere");
    }
  }
}
