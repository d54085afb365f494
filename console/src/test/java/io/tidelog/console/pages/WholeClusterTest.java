package io.tidelog.console.pages;

import static io.tidelog.console.pages.Clients.T0;
import static io.tidelog.console.pages.Clients.assertError;
import static io.tidelog.console.pages.Clients.column;
import static io.tidelog.console.pages.Clients.expect;
import static io.tidelog.console.pages.Clients.join;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.console.ConsoleSettings;
import io.tidelog.console.testing.ApiClient;
import io.tidelog.console.testing.Relay;
import io.tidelog.console.testing.Response;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The console of a broker that has nothing, beside that of the broker that has the data. Node 1 is
 * the controller and has no replica. Node 2 has most. Node 3 has spread-1 and coordinates the group
 * "a", and is behind a relay that can hang.
 */
class WholeClusterTest {
  @TempDir static Path directory;
  private static int controllerPort;
  private static Relay toThree;
  private static TestConsole one;
  private static TestConsole two;
  private static TestConsole three;
  private static Clients clients;
  private static KafkaProducer<String, String> payer;

  @BeforeAll
  static void start() throws Exception {
    controllerPort = Ports.free();
    one = node(1);
    two = node(2);
    three = node(3);
    clients = new Clients(two);
    Map<Integer, List<Integer>> onTwo = Map.of(0, List.of(2));
    Map<Integer, List<Integer>> onBoth = Map.of(0, List.of(2), 1, List.of(3));
    Map<String, String> kept = Map.of("retention.ms", "-1");
    join(
        two.admin()
            .createTopics(
                List.of(
                    new NewTopic("__consumer_offsets", onBoth),
                    new NewTopic("__transaction_state", onTwo),
                    new NewTopic("payments", onTwo),
                    new NewTopic("scratch", onTwo),
                    new NewTopic("damaged", onTwo),
                    new NewTopic("orders", Map.of(0, List.of(2), 1, List.of(2))).configs(kept),
                    new NewTopic("spread", onBoth).configs(kept)))
            .all());
    for (TestConsole node : List.of(one, two, three)) {
      eventually(() -> expect(200, node.get("/api/topics/spread")));
    }
    clients.sendNumbered("orders", 2, 600);
    clients.sendNumbered("spread", 2, 6);
    payer = clients.sendTransactions("payments", "payer");
    // These end behind the transaction that the payer leaves open.
    try (KafkaProducer<String, String> late =
        clients.producer(Map.of("transactional.id", "late"))) {
      late.initTransactions();
      late.beginTransaction();
      join(late.send(new ProducerRecord<>("payments", "late and dropped")));
      late.abortTransaction();
      late.beginTransaction();
      join(late.send(new ProducerRecord<>("payments", "late and kept")));
      late.commitTransaction();
    }
    clients.commit("a", "orders", 0, 290);
    clients.commit("b", "spread", 0, 1);
    clients.commit("b", "spread", 1, 2);
    clients.commit("d", "orders", 0, 100);
    clients.commit("d", "payments", 0, 1);
    eventually(() -> assertThat(two.get("/api/transactions").text()).contains("CompleteCommit"));
  }

  private static TestConsole node(int id) throws IOException {
    int port = Ports.free();
    Map<String, String> settings = TestNodes.settings(id, port, controllerPort);
    if (id == 3) {
      toThree = new Relay(port);
      settings.put("advertised.listeners", "SASL_PLAINTEXT://127.0.0.1:" + toThree.port());
    } else {
      settings.put(ConsoleSettings.ADDRESS, "127.0.0.1:" + Ports.free());
    }
    settings.put("offsets.topic.num.partitions", "2");
    return TestConsole.secured(directory.resolve("node-" + id), settings);
  }

  @AfterAll
  static void stop() throws IOException {
    payer.close(Duration.ZERO);
    try {
      three.close();
      toThree.close();
      two.close();
    } finally {
      one.close();
    }
  }

  private static void eventually(ThrowingRunnable assertion) {
    await()
        .atMost(Duration.ofMinutes(1))
        .pollDelay(Duration.ZERO)
        .pollInSameThread()
        .untilAsserted(assertion);
  }

  /** On a busy machine, any node may miss its second. */
  private static Response complete(Supplier<Response> request) {
    return await()
        .atMost(Duration.ofMinutes(1))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(1))
        .pollInSameThread()
        .until(request::get, response -> !response.text().contains("did not respond within"));
  }

  private static JsonNode get(TestConsole node, String path) {
    return expect(200, complete(() -> node.get(path)));
  }

  /** Without the fields that say which node responded, and when. */
  private static String common(Response response) {
    return response
        .toString()
        .replaceAll("\"(now|local|localPartitions|segments)\":\\w+", "")
        .replaceAll("\"durability\":[^,]+", "")
        .replaceAll("\"consoles\":\\[.*?]", "");
  }

  private static Response assertSame(ApiClient remote, ApiClient local, String path) {
    Response expected = complete(() -> local.get(path));
    assertThat(common(complete(() -> remote.get(path)))).as(path).isEqualTo(common(expected));
    return expected;
  }

  private static JsonNode assertSame(String path) {
    return expect(
        200, assertSame(one.as("admin", "admin-secret"), two.as("admin", "admin-secret"), path));
  }

  @Test
  void every_node_lists_all_groups_with_their_lag() {
    for (TestConsole node : List.of(one, two, three)) {
      JsonNode groups = get(node, "/api/groups?sort=lag");
      assertThat(column(groups.get("groups"), "/id")).containsExactly("b", "a", "d");
      assertThat(column(groups.get("groups"), "/lag")).containsExactly("3", "10", "208");
      assertThat(groups.get("missing")).isEmpty();
    }
    assertThat(assertSame("/api/group?id=a").at("/offsets/0/endOffset").asInt()).isEqualTo(300);
    assertThat(assertSame("/api/groups?topic=spread").get("total").asInt()).isEqualTo(1);
    assertError(complete(() -> one.get("/api/group?id=nobody")), 404, "does not exist");
  }

  @Test
  void a_node_resets_and_deletes_a_group_that_another_coordinates() {
    clients.commit("c", "spread", 0, 3);
    Map<String, Object> reset = Map.of("to", "time", "value", T0 + 3, "topic", "spread");
    JsonNode plan = expect(200, complete(() -> one.send("POST", "/api/group/plan?id=c", reset)));
    assertThat(column(plan.get("offsets"), "/offset")).containsExactly("2", "1");

    var offsets =
        Map.of("offsets", List.of(Map.of("topic", "spread", "partition", 0, "offset", 2)));
    expect(204, complete(() -> one.send("PUT", "/api/group/offsets?id=c", offsets)));
    assertThat(get(three, "/api/group?id=c").at("/offsets/0/committedOffset").asInt()).isEqualTo(2);

    expect(204, complete(() -> one.send("DELETE", "/api/group?id=c", null)));
    expect(404, three.get("/api/group?id=c"));
  }

  @Test
  void a_node_deletes_records_that_two_other_nodes_lead() {
    Map<Integer, List<Integer>> onBoth = Map.of(0, List.of(2), 1, List.of(3));
    join(
        two.admin()
            .createTopics(
                List.of(new NewTopic("purged", onBoth).configs(Map.of("retention.ms", "-1"))))
            .all());
    clients.sendNumbered("purged", 2, 6);
    String path = "/api/topics/purged/deletion";
    eventually(() -> assertThat(expect(200, one.get(path)).get("offsets").asInt()).isEqualTo(6));

    expect(204, one.send("POST", path, one.get(path).text()));

    assertThat(expect(200, two.get(path)).get("offsets").asInt()).isZero();
    join(two.admin().deleteTopics(List.of("purged")).all());
    for (TestConsole node : List.of(one, two, three)) {
      eventually(() -> expect(404, node.get("/api/topics/purged")));
    }
  }

  @Test
  void every_node_shows_all_transactions_offsets_and_sizes() {
    assertThat(column(assertSame("/api/transactions").get("transactions"), "/id"))
        .containsExactly("payer", "late");
    JsonNode open = assertSame("/api/transactions/open").get("open");
    assertThat(column(open, "/transactionalId")).containsExactly("payer");
    assertThat(column(open, "/firstOffset")).containsExactly("4");

    JsonNode orders = assertSame("/api/topics/orders");
    assertThat(orders.get("offsets").asInt()).isEqualTo(600);
    assertThat(orders.get("sizeBytes").asInt()).isGreaterThan(6000);
    assertSame("/api/topics?sort=size&desc");
    assertSame("/api/topics/spread/partitions?sort=offsets");
    assertThat(assertSame("/api/topics/payments/partitions/0").get("lastStableOffset").asInt())
        .isEqualTo(4);
  }

  @Test
  void a_node_without_a_replica_returns_the_same_records_as_the_leader() {
    assertThat(
            column(
                assertSame("/api/topics/payments/records?order=oldest").get("records"),
                "/transaction"))
        .containsExactly("committed", "", "aborted", "", "open", "aborted", "", "committed", "");
    assertThat(
            column(
                assertSame("/api/topics/payments/records?committed").get("records"), "/value/text"))
        .containsExactly("kept");
    assertSame("/api/topics/payments/records?offset=2&limit=1");
    for (String query :
        List.of(
            "limit=200",
            "order=oldest&limit=250",
            "q=v17",
            "time=" + (T0 + 550),
            "partition=1&offset=280")) {
      String path = "/api/topics/orders/records?" + query;
      JsonNode page = assertSame(path);
      assertThat(page.get("records")).isNotEmpty();
      while (page.get("remaining").asInt() > 0) {
        page = assertSame(path + "&cursor=" + page.get("cursor").asText());
      }
    }
    assertThat(complete(() -> one.get("/api/topics/orders/raw?partition=1&offset=7")).text())
        .isEqualTo("v15");
  }

  @Test
  void a_node_without_a_replica_follows_a_topic_and_pages_through_more_than_it_may_hold() {
    String head = get(one, "/api/topics/scratch/records").get("head").asText();
    List<ProducerRecord<String, String>> large = new ArrayList<>();
    for (int n = 0; n < 12; n++) {
      large.add(new ProducerRecord<>("scratch", "k" + n, "v".repeat(900_000)));
    }
    clients.send(large);

    JsonNode page = assertSame("/api/topics/scratch/records?bytes=1&after=" + head);
    assertThat(column(page.get("records"), "/key/size")).hasSize(12);
    assertThat(
            get(one, "/api/topics/scratch/records?after=" + page.get("head").asText())
                .get("records"))
        .isEmpty();
  }

  @Test
  void a_corrupt_batch_on_the_leader_is_shown_between_its_neighbours() throws IOException {
    for (String value : List.of("first", "second", "third")) {
      clients.send("damaged", null, value);
    }
    Segments.corrupt(directory.resolve("node-2/damaged-0"), "second");

    JsonNode records = get(one, "/api/topics/damaged/records?order=oldest").get("records");
    assertThat(column(records, "/kind")).containsExactly("record", "corrupt", "record");
  }

  @Test
  void the_page_of_a_replica_links_to_its_console_if_the_address_is_known() {
    JsonNode onTwo = get(one, "/api/topics/spread/partitions/0").at("/consoles/0");
    assertThat(onTwo.get("url").asText()).isEqualTo(two.url(""));
    assertThat(get(one, "/api/topics/spread/partitions/1").get("consoles").toString())
        .isEqualTo("[{\"node\":3,\"url\":null}]");
  }

  @Test
  @SuppressWarnings("try") // The consumer is only a member.
  void a_user_gets_nothing_through_another_node_that_the_node_with_the_data_would_deny() {
    ApiClient remote = one.as("alice", "alice-secret");
    ApiClient local = two.as("alice", "alice-secret");
    List<String> paths =
        List.of(
            "/api/topics",
            "/api/topics/payments/partitions",
            "/api/topics/payments/records",
            "/api/topics/payments/raw?partition=0&offset=0",
            "/api/groups",
            "/api/group?id=d",
            "/api/transactions",
            "/api/transactions/open");
    Supplier<String> seen =
        () ->
            paths.stream()
                .map(path -> assertSame(remote, local, path))
                .filter(got -> got.status() == 200)
                .toList()
                .toString();
    var offsets =
        Map.of("offsets", List.of(Map.of("topic", "payments", "partition", 0, "offset", 0)));
    try (var member = clients.member("d", "consumer", "hidden-client", "payments")) {
      eventually(() -> assertThat(two.get("/api/group?id=d").text()).contains("Stable"));
      assertThat(seen.get()).doesNotContain("payments", "payer", "\"d\"");

      allow("alice", AclOperation.DESCRIBE, ResourceType.GROUP, "d");
      allow("alice", AclOperation.DESCRIBE, ResourceType.TRANSACTIONAL_ID, "payer");
      assertThat(seen.get())
          .contains("payer", "\"d\"")
          .doesNotContain("payments", "orders", "late", "hidden-client");

      allow("alice", AclOperation.DESCRIBE, ResourceType.TOPIC, "payments");
      assertThat(seen.get())
          .contains("payments", "hidden-client")
          .doesNotContain("orders", "kept", "firstOffset");

      allow("alice", AclOperation.READ, ResourceType.TOPIC, "payments");
      assertThat(seen.get()).contains("kept", "firstOffset");
    }
    eventually(() -> assertThat(two.get("/api/group?id=d").text()).contains("Empty"));
    for (ApiClient alice : List.of(local, remote)) {
      expect(403, complete(() -> alice.send("PUT", "/api/group/offsets?id=d", offsets)));
      expect(403, complete(() -> alice.send("DELETE", "/api/group?id=d", null)));
      var first = Map.of("before", Map.of("0", 1));
      expect(403, complete(() -> alice.send("POST", "/api/topics/payments/deletion", first)));
    }
    assertThat(get(two, "/api/group?id=d").get("lag").asInt()).isEqualTo(208);
  }

  /** Returns when both consoles apply it. */
  private static void allow(String user, AclOperation operation, ResourceType type, String name) {
    AclBinding acl =
        new AclBinding(
            new ResourcePattern(type, name, PatternType.LITERAL),
            new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW));
    join(two.admin().createAcls(List.of(acl)).all());
    for (TestConsole node : List.of(one, two)) {
      var cache = node.broker().internals().node().cache();
      eventually(() ->
          assertThat(cache.image().acls().acls().values())
              .anyMatch(stored -> stored.toBinding().equals(acl)));
    }
  }

  @Test
  void records_from_another_node_count_against_the_users_quota() {
    ClientQuotaAlteration quota =
        new ClientQuotaAlteration(
            new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, "bob")),
            List.of(new ClientQuotaAlteration.Op("consumer_byte_rate", 100.0)));
    join(two.admin().alterClientQuotas(List.of(quota)).all());
    allow("bob", AclOperation.READ, ResourceType.TOPIC, "orders");
    ApiClient bob = one.as("bob", "bob-secret");
    String search = "/api/topics/orders/records?q=nothing";

    assertThat(expect(200, complete(() -> bob.get(search))).get("records")).isEmpty();
    assertError(bob.get(search), 429, "consumer_byte_rate");
  }

  @Test
  void a_default_quota_throttles_no_node_but_each_client_that_resembles_one() {
    allow("bob", AclOperation.WRITE, ResourceType.TOPIC, "scratch");
    setDefaultQuota(500.0);
    try {
      assertThrottled("admin", "shares-the-principal");
      assertThrottled("bob", "tidelog-node-1-Produce");
      for (int search = 0; search < 3; search++) {
        assertThat(get(one, "/api/topics/orders/records?q=nothing").get("missing")).isEmpty();
      }
    } finally {
      setDefaultQuota(null);
    }
  }

  /** For all but admin's console. Null removes it. */
  private static void setDefaultQuota(Double rate) {
    ClientQuotaEntity everyone =
        new ClientQuotaEntity(Collections.singletonMap(ClientQuotaEntity.USER, null));
    ClientQuotaEntity console =
        new ClientQuotaEntity(
            Map.of(
                ClientQuotaEntity.USER, "admin", ClientQuotaEntity.CLIENT_ID, "tidelog-console"));
    var rates =
        List.of(
            new ClientQuotaAlteration.Op("producer_byte_rate", rate),
            new ClientQuotaAlteration.Op("consumer_byte_rate", rate));
    var plenty = List.of(new ClientQuotaAlteration.Op("consumer_byte_rate", 1e12));
    var changes =
        List.of(
            new ClientQuotaAlteration(console, plenty), new ClientQuotaAlteration(everyone, rates));
    join(two.admin().alterClientQuotas(changes).all());
    for (TestConsole node : List.of(one, two, three)) {
      var cache = node.broker().internals().node().cache();
      eventually(() ->
          assertThat(cache.image().clientQuotas().entities().containsKey(everyone))
              .isEqualTo(rate != null));
    }
  }

  private static void assertThrottled(String user, String clientId) {
    String login =
        "%s required username=\"%s\" password=\"%2$s-secret\";"
            .formatted(PlainLoginModule.class.getName(), user);
    try (var producer =
        clients.producer(Map.of("client.id", clientId, "sasl.jaas.config", login))) {
      join(producer.send(new ProducerRecord<>("scratch", "v".repeat(10_000))));
      assertThat(producer.metrics().values())
          .filteredOn(metric -> metric.metricName().name().equals("produce-throttle-time-max"))
          .singleElement()
          .matches(metric -> (double) metric.metricValue() > 0, clientId + " is throttled");
    }
  }

  @Test
  void the_console_does_not_share_the_connection_that_healing_fetches_on() {
    var atEnd = new FetchRequestData.FetchPartition().setFetchOffset(300).setPartitionMaxBytes(1);
    var fetch = new FetchRequestData().setMinBytes(1).setMaxWaitMs(29_000);
    var node = one.broker().internals().node();
    fetch
        .topics()
        .add(
            new FetchRequestData.FetchTopic()
                .setTopicId(node.cache().image().topics().getTopic("orders").id())
                .setPartitions(List.of(atEnd)));
    var waiting =
        node.cluster().orElseThrow().sendToBroker(2, new FetchRequest.SimpleBuilder(fetch));

    assertThat(get(one, "/api/topics/orders/records").get("records")).isNotEmpty();
    assertThat(waiting).isNotDone();
  }

  /** The response in which only node 3 is missing. */
  private static JsonNode withoutThree(String path) {
    return await()
        .atMost(Duration.ofMinutes(1))
        .pollDelay(Duration.ZERO)
        .pollInSameThread()
        .until(
            () -> one.get(path).json(),
            body ->
                body.findValuesAsText("reason")
                    .equals(List.of("Node 3 did not respond within 1000 ms.")));
  }

  @Test
  void a_node_that_hangs_is_named_and_hides_nothing_that_the_others_said() {
    String records = "/api/topics/spread/records?order=oldest";
    JsonNode page;
    toThree.pause();
    try {
      JsonNode groups = withoutThree("/api/groups").get("groups");
      assertThat(column(groups, "/id")).containsExactly("b", "d");
      assertThat(column(groups, "/lag")).containsExactly("2", "208");
      assertThat(column(groups, "/unknownPartitions")).containsExactly("1", "0");

      JsonNode partitions = withoutThree("/api/topics/spread/partitions").get("partitions");
      assertThat(Stream.of("/endOffset", "/startOffset").map(field -> column(partitions, field)))
          .containsExactly(List.of("3", "null"), List.of("0", "null"));

      page = withoutThree(records);
      assertThat(column(page.get("records"), "/value/text")).containsExactly("v0", "v2", "v4");
    } finally {
      toThree.resume();
    }
    JsonNode rest = get(one, records + "&cursor=" + page.get("cursor").asText());
    assertThat(column(rest.get("records"), "/value/text")).containsExactly("v1", "v3", "v5");
  }
}
