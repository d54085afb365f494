package io.tidelog.console.pages;

import static io.tidelog.console.pages.Clients.T0;
import static io.tidelog.console.pages.Clients.assertError;
import static io.tidelog.console.pages.Clients.column;
import static io.tidelog.console.pages.Clients.expect;
import static io.tidelog.console.pages.Clients.join;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.console.testing.Response;
import io.tidelog.console.testing.TestConsole;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Lists and changes, checked against what Kafka's admin client sees. */
@SuppressWarnings("try") // Some clients only have to stay open.
class TopicsAndGroupsApiTest {
  private static TestConsole console;
  private static Clients clients;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    console =
        TestConsole.start(
            directory,
            Map.of("tidelog.console.writable", "true", "ssl.keystore.password", "hunter2"));
    clients = new Clients(console);
    assertThat(clients.get("/api/groups").get("total").asInt()).isZero();
    assertThat(clients.get("/api/transactions").get("total").asInt()).isZero();
    assertThat(clients.get("/api/topics?internal").get("topics"))
        .as("looking creates no topic")
        .isEmpty();
    clients.createTopic("orders", 2);
    clients.sendNumbered("orders", 2, 20);
  }

  @AfterAll
  static void stop() throws IOException {
    console.close();
  }

  private static List<String> topics(String query) {
    return column(clients.get("/api/topics?" + query).get("topics"), "/name");
  }

  @Test
  void topics_are_filtered_sorted_and_paged() {
    Map.of("list-a", 2, "list-b", 3, "list-c", 1).forEach(clients::createTopic);
    clients.send("list-c", "k", "v");
    assertThat(topics("q=LIST")).containsExactly("list-a", "list-b", "list-c");
    assertThat(topics("q=list&sort=partitions&desc")).containsExactly("list-b", "list-a", "list-c");
    assertThat(topics("q=list&sort=size&desc&limit=1")).containsExactly("list-c");
    assertThat(topics("q=list&limit=2&page=2")).containsExactly("list-c");
    assertThat(topics("q=list&limit=1000&page=2147483647")).isEmpty();
    assertThat(clients.get("/api/topics?q=list&limit=1").get("total").asInt()).isEqualTo(3);
    assertThat(clients.get("/api/topics/orders").get("offsets").asInt()).isEqualTo(20);
    assertThat(clients.get("/api/topics/orders").get("durability").asText())
        .isEqualTo("page-cache");
    assertThat(
            column(
                clients.get("/api/topics/orders/partitions?desc").get("partitions"), "/partition"))
        .containsExactly("1", "0");
    assertError(console.get("/api/topics?sort=age"), 400, "name, partitions");
    assertError(console.get("/api/topics/missing"), 404, "does not exist");
    assertError(console.get("/api/topics/__cluster_metadata/records"), 404, "does not exist");
  }

  @Test
  void a_secret_config_is_never_shown() {
    Response configs = console.get("/api/broker/configs");
    assertThat(configs.text())
        .doesNotContain("hunter2")
        .contains("{\"name\":\"ssl.keystore.password\",\"value\":null,\"source\":\"startup\"");
  }

  @Test
  void a_topic_is_created_changed_and_deleted() {
    expect(
        201,
        console.send(
            "POST",
            "/api/topics",
            Map.of("name", "life", "partitions", 2, "configs", Map.of("retention.ms", "5000"))));
    expect(204, console.send("POST", "/api/topics/life/partitions", Map.of("count", 4)));
    expect(
        204,
        console.send(
            "PATCH",
            "/api/topics/life/configs",
            "{\"configs\": {\"retention.ms\": null, \"cleanup.policy\": \"compact\"}}"));

    assertThat(
            join(console.admin().describeTopics(List.of("life")).allTopicNames())
                .get("life")
                .partitions())
        .hasSize(4);
    ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, "life");
    var configs = join(console.admin().describeConfigs(List.of(topic)).all()).get(topic);
    assertThat(configs.get("cleanup.policy").value()).isEqualTo("compact");
    assertThat(configs.get("retention.ms").isDefault()).isTrue();
    assertThat(console.get("/api/topics/life/configs").text())
        .contains("{\"name\":\"cleanup.policy\",\"value\":\"compact\",\"source\":\"topic\"");
    assertError(
        console.send("POST", "/api/topics/life/records", Map.of("value", "no key")),
        400,
        "INVALID_RECORD");

    expect(204, console.send("DELETE", "/api/topics/life", null));
    assertThat(join(console.admin().listTopics().names())).doesNotContain("life");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          POST   | /api/topics                    | {}                                             | 400 | name is required
          POST   | /api/topics                    | {"name": "a b"}                                | 400 | INVALID_TOPIC
          POST   | /api/topics                    | {"name": "orders"}                             | 409 | already exists
          POST   | /api/topics                    | {"name": "x", "partitions": 0}                 | 400 | 1 or more
          POST   | /api/topics                    | {"name": "x", "configs": {"colour": "red"}}    | 400 | colour
          POST   | /api/topics                    | {"name": "x", "configs": {"flush.ms": null}}   | 400 | flush.ms
          DELETE | /api/topics/missing            |                                                | 404 | not deleted
          DELETE | /api/topics/__consumer_offsets |                                                | 400 | internal topic
          POST   | /api/topics/orders/partitions  | {"count": 1}                                   | 400 | INVALID_PARTITIONS
          PATCH  | /api/topics/orders/configs     | {"configs": {"retention.ms": "soon"}}          | 400 | retention.ms
          POST   | /api/topics/orders/records     | {"value": "zz", "valueEncoding": "hex"}        | 400 | hex digits
          POST   | /api/topics/orders/records     | {"headers": [null]}                            | 400 | headers[] is required
          POST   | /api/topics/orders/records     | {"partition": 2}                               | 404 | no partition 2
          POST   | /api/group/plan?id=g           | {"to": "offset"}                               | 400 | value is required
          POST   | /api/group/plan?id=g           | {"to": "end"}                                  | 404 | does not exist
          PUT    | /api/group/offsets?id=g        | {"offsets": []}                                | 400 | empty
          """)
  void a_bad_change_gets_a_sentence(
      String method, String path, String body, int status, String text) {
    assertError(console.send(method, path, body), status, text);
  }

  @Test
  void a_produced_key_goes_to_the_partition_that_the_java_client_picks() {
    clients.createTopic("keyed", 7);
    for (String key : List.of("alpha", "beta", "gamma")) {
      var byClient = join(console.producer().send(new ProducerRecord<>("keyed", key, "v")));
      JsonNode produced =
          expect(
              201,
              console.send(
                  "POST",
                  "/api/topics/keyed/records",
                  Map.of("key", key, "value", "00 ff", "valueEncoding", "hex")));
      assertThat(produced.get("partition").asInt()).isEqualTo(byClient.partition());
      assertThat(
              console
                  .get(
                      "/api/topics/keyed/raw?partition=%d&offset=%d"
                          .formatted(byClient.partition(), byClient.offset() + 1))
                  .bytes())
          .containsExactly(0, -1);
    }
    assertError(
        console.send("POST", "/api/topics/keyed/records", Map.of("value", "x".repeat(2 << 20))),
        400,
        "MESSAGE_TOO_LARGE");
    assertError(console.send("POST", "/api/topics", Map.of("name", "x".repeat(40_000))), 400, "");
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void a_group_shows_its_members_and_lag_and_is_not_reset_while_active(String protocol) {
    clients.commit(protocol, "orders", 0, 4);
    try (var unused = clients.member(protocol, protocol, "reader", "orders")) {
      JsonNode group = clients.get("/api/group?id=" + protocol);
      assertThat(group.get("type").asText()).isEqualTo(protocol);
      assertThat(group.at("/members/0/assignment"))
          .hasToString("[{\"topic\":\"orders\",\"partitions\":[0,1]}]");
      assertThat(column(group.get("offsets"), "/lag")).containsExactly("6", "null");
      assertThat(column(group.get("offsets"), "/clientId")).containsExactly("reader", "reader");
      JsonNode listed = clients.get("/api/groups?topic=orders&q=" + protocol).get("groups");
      assertThat(column(listed, "/members")).containsExactly("1");
      assertThat(column(listed, "/lag")).containsExactly("6");
      assertError(
          console.send("POST", "/api/group/plan?id=" + protocol, Map.of("to", "end")),
          409,
          "active members");
      assertError(
          console.send("DELETE", "/api/group?id=" + protocol, null), 409, "NON_EMPTY_GROUP");
    }
  }

  @Test
  void a_plan_changes_nothing_until_its_offsets_are_committed() {
    clients.commit("../reset", "orders", 0, 4);
    String id = "?id=..%2Freset";
    Map<Map<String, Object>, List<String>> plans =
        Map.of(
            Map.of("to", "beginning"), List.of("0", "0"),
            Map.of("to", "end", "topic", "orders"), List.of("10", "10"),
            Map.of("to", "shift", "value", -1), List.of("3"),
            Map.of("to", "shift", "value", Long.MAX_VALUE), List.of("10"),
            Map.of("to", "offset", "value", "7", "topic", "orders", "partitions", List.of(1)),
                List.of("7"),
            Map.of("to", "time", "value", T0 + 5, "topic", "orders"), List.of("3", "2"));
    plans.forEach((reset, offsets) ->
        assertThat(
                column(
                    expect(200, console.send("POST", "/api/group/plan" + id, reset)).get("offsets"),
                    "/offset"))
            .as("%s", reset)
            .isEqualTo(offsets));
    Map<String, Object> valid =
        Map.of("topic", "orders", "partition", 0, "offset", "9007199254740993");
    assertError(
        console.send(
            "PUT",
            "/api/group/offsets" + id,
            Map.of(
                "offsets", List.of(valid, Map.of("topic", "orders", "partition", 9, "offset", 0)))),
        404,
        "no partition 9");
    assertThat(committed("../reset")).containsExactly(4L);

    expect(204, console.send("PUT", "/api/group/offsets" + id, Map.of("offsets", List.of(valid))));
    assertThat(committed("../reset")).containsExactly(9007199254740993L);
    assertThat(clients.get("/api/group" + id).at("/offsets/0/committedOffset").textValue())
        .isEqualTo("9007199254740993");
    expect(204, console.send("DELETE", "/api/group" + id, null));
    assertError(console.get("/api/group" + id), 404, "does not exist");
  }

  private static List<Long> committed(String group) {
    return join(console.admin().listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata())
        .values()
        .stream()
        .map(offset -> offset.offset())
        .toList();
  }

  @Test
  void the_broker_reports_its_state_and_its_requests() {
    JsonNode state = clients.get("/api/broker");
    assertThat(state.get("ready").asBoolean()).isTrue();
    assertThat(column(state.get("apis"), "/name")).contains("Produce", "CreateTopics");
    assertThat(state.get("budgets")).isNotEmpty();
    assertThat(clients.get("/api/overview").get("clusterId").asText())
        .isEqualTo(console.broker().clusterId());
  }

  @Test
  void the_routes_that_the_manual_names_exist() throws IOException {
    Set<String> registered = new TreeSet<>();
    for (JsonNode route : clients.get("/api").get("routes")) {
      registered.add(route.get("method").asText() + " " + route.get("path").asText());
    }
    String manual = Files.readString(Path.of("../docs/reference/console-api.md"));

    assertThat(
            Pattern.compile("`((?:GET|POST|PUT|PATCH|DELETE) /api[^`?]*)")
                .matcher(manual)
                .results()
                .map(route -> route.group(1).replace("/orders", "/{topic}")))
        .isNotEmpty()
        .isSubsetOf(registered);
  }
}
