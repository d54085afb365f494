package io.tidelog.console.pages;

import static io.tidelog.console.pages.Clients.assertError;
import static io.tidelog.console.pages.Clients.column;
import static io.tidelog.console.pages.Clients.expect;
import static io.tidelog.console.pages.Clients.join;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.console.testing.ApiClient;
import io.tidelog.console.testing.Response;
import io.tidelog.console.testing.TestConsole;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Alice may describe some things and read one topic. Bob has no ACL. */
class PagesAccessTest {
  private static TestConsole console;
  private static KafkaProducer<String, String> transactional;
  private static ApiClient alice;
  private static ApiClient bob;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    console = TestConsole.secured(directory, Map.of("tidelog.console.writable", "true"));
    Clients clients = new Clients(console);
    for (String topic : List.of("readable", "described", "hidden")) {
      clients.createTopic(topic, 1, Map.of("retention.ms", "123456789"));
      clients.commit("billing", topic, 0, 0);
    }
    clients.commit("hidden-group", "readable", 0, 0);
    clients.send("readable", "k", "public");
    clients.send("hidden", "k", "v");
    transactional = clients.sendTransactions("described", "hidden-id");
    join(
        console
            .admin()
            .createAcls(
                List.of(
                    allow(AclOperation.READ, ResourceType.TOPIC, "readable"),
                    allow(AclOperation.DESCRIBE, ResourceType.TOPIC, "described"),
                    allow(AclOperation.DESCRIBE, ResourceType.GROUP, "billing")))
            .all());
    alice = console.as("alice", "alice-secret");
    bob = console.as("bob", "bob-secret");
  }

  private static AclBinding allow(AclOperation operation, ResourceType type, String name) {
    return new AclBinding(
        new ResourcePattern(type, name, PatternType.LITERAL),
        new AccessControlEntry("User:alice", "*", operation, AclPermissionType.ALLOW));
  }

  @AfterAll
  static void stop() throws IOException {
    transactional.close(Duration.ZERO);
    console.close();
  }

  @Test
  void metrics_leave_out_the_topics_and_groups_that_the_user_may_not_describe() {
    AclBinding scrape = allow(AclOperation.DESCRIBE, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
    join(console.admin().createAcls(List.of(scrape)).all());
    try {
      assertThat(console.get("/metrics").text()).contains("topic=\"hidden\"", "hidden-group");
      assertThat(alice.get("/metrics").text())
          .contains("topic=\"described\"", "consumergroup=\"billing\"", "jvm_")
          .doesNotContain("hidden");
    } finally {
      join(console.admin().deleteAcls(List.of(scrape.toFilter())).all());
    }
  }

  @Test
  void the_time_of_a_segments_deletion_needs_describe_configs() {
    String log = "/api/topics/readable/partitions/0/log";
    String time = "/segments/rows/0/deletedAtMs";

    assertThat(console.get(log).json().at(time).isNumber()).isTrue();
    assertThat(alice.get(log).json().at(time).isNull()).isTrue();
  }

  @Test
  void a_user_over_a_quota_can_neither_read_nor_produce_and_others_can() {
    String records = "/api/topics/metered/records";
    Map<String, String> record = Map.of("value", "v".repeat(50_000));
    new Clients(console).createTopic("metered", 1);
    setByteRates("admin", 100.0);
    try {
      expect(201, console.send("POST", records, record));
      assertError(console.send("POST", records, record), 429, "producer_byte_rate");

      expect(200, console.get(records + "?q=absent"));
      Response throttled = console.get("/api/topics/metered/raw?partition=0&offset=0");
      assertError(throttled, 429, "consumer_byte_rate");
      assertThat(Integer.parseInt(throttled.header("Retry-After"))).isBetween(100, 600);
      expect(200, console.get("/api/topics/metered"));
      expect(200, alice.get("/api/topics/readable/records"));
    } finally {
      setByteRates("admin", null);
    }
  }

  private static void setByteRates(String user, Double rate) {
    ClientQuotaAlteration change =
        new ClientQuotaAlteration(
            new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, user)),
            List.of(
                new ClientQuotaAlteration.Op("producer_byte_rate", rate),
                new ClientQuotaAlteration.Op("consumer_byte_rate", rate)));
    join(console.admin().alterClientQuotas(List.of(change)).all());
  }

  @Test
  void control_characters_of_a_group_id_are_escaped_in_metrics_and_json() {
    String raw = "odd\r" + (char) 0x1b + (char) 0x202e;
    String escaped = "odd\\u000d\\u001b\\u202e";
    Clients clients = new Clients(console);
    clients.commit(raw, "readable", 0, 0);
    clients.commit(escaped, "readable", 0, 0);

    assertThat(console.get("/metrics").text().split("\n", -1))
        .filteredOn(line -> line.startsWith("kafka_consumergroup_members{consumergroup=\"odd"))
        .hasSize(2)
        .doesNotHaveDuplicates()
        .anyMatch(line -> line.contains(escaped.replace("\\", "\\\\")));
    assertThat(console.get("/api/groups").text()).doesNotContain(raw.substring(5));
    assertThat(column(console.get("/api/groups").json().get("groups"), "/id")).contains(raw);
  }

  @Test
  void records_need_read() {
    assertThat(alice.get("/api/topics/readable/records").text()).contains("public");
    assertError(alice.get("/api/topics/described/records"), 403, "READ");
    assertError(alice.get("/api/topics/described/raw?partition=0&offset=0"), 403, "READ");
    assertError(alice.get("/api/topics/__consumer_offsets/records"), 403, "READ");
  }

  @Test
  void lists_hold_only_what_the_user_may_describe() {
    assertThat(column(alice.get("/api/topics?internal").json().get("topics"), "/name"))
        .containsExactly("described", "readable");
    assertThat(column(alice.get("/api/groups").json().get("groups"), "/id"))
        .containsExactly("billing");
    for (String path :
        List.of(
            "/api/overview",
            "/api/topics?internal",
            "/api/groups",
            "/api/groups?topic=hidden",
            "/api/group?id=billing",
            "/api/transactions",
            "/api/transactions/open")) {
      assertThat(console.get(path).text()).as(path).contains("hidden");
      assertThat(expect(200, alice.get(path)).toString()).as(path).doesNotContain("hidden");
      assertThat(bob.get(path).text()).as(path).doesNotContain("hidden", "readable", "described");
    }
    assertThat(alice.get("/api/groups?topic=hidden").json().get("total").asInt()).isZero();
    assertThat(bob.get("/api/groups").json().get("total").asInt()).isZero();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/api/topics/hidden",
        "/api/topics/missing",
        "/api/topics/hidden/partitions",
        "/api/topics/readable/configs",
        "/api/group?id=hidden-group",
        "/api/group?id=missing",
        "/api/broker",
        "/api/broker/traffic",
        "/api/broker/configs"
      })
  void a_lookup_without_permission_does_not_reveal_whether_the_name_exists(String path) {
    assertError(alice.get(path), 403, "lacks the permission");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          POST   | /api/topics                     | {"name": "new"}
          DELETE | /api/topics/readable            |
          POST   | /api/topics/readable/partitions | {"count": 2}
          PATCH  | /api/topics/readable/configs    | {"configs": {"retention.ms": "1"}}
          POST   | /api/topics/readable/records    | {"value": "v"}
          PUT    | /api/group/offsets?id=billing   | {"offsets": [{"topic": "readable", "partition": 0, "offset": 1}]}
          DELETE | /api/group?id=billing           |
          """)
  void the_broker_authorizes_each_change(String method, String path, String body) {
    assertError(alice.send(method, path, body), 403, "AUTHORIZATION_FAILED");
  }
}
