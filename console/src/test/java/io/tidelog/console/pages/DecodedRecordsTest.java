package io.tidelog.console.pages;

import static io.tidelog.console.pages.Clients.assertError;
import static io.tidelog.console.pages.Clients.column;
import static io.tidelog.console.pages.Clients.join;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.tidelog.console.testing.ApiClient;
import io.tidelog.console.testing.Browser;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** Records with schemas, in the API and in Chromium. */
class DecodedRecordsTest {
  @RegisterExtension static final Browser BROWSER = Browser.shared();

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String MARKUP = "<img src=x onerror=alert(1)>";
  private static final String ORDER =
      """
      {"type":"record","name":"Order","doc":"%s","fields":[{"name":"id","type":"long"},
        {"name":"status","type":{"type":"enum","name":"Status","symbols":["PAID","FAILED"]}},
        {"name":"notes","type":{"type":"map","values":"string"}}]}\
      """
          .formatted(MARKUP);
  private static final String POINT =
      "syntax = 'proto3'; /* " + MARKUP + " */ message Point { int32 x = 1; }";
  private static final String NULLS = "{\"type\":\"array\",\"items\":\"null\"}";

  /** The id is 2^53 + 1, and the markup is the key and the value of a note. */
  private static final String FAILED_ORDER =
      "0000000001 8280808080808020 02 02" + ("38" + hex(MARKUP)).repeat(2) + "00";

  @TempDir static Path files;
  private static TestConsole console;
  private static HttpServer registry;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    registry = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    registry.createContext(
        "/schemas/ids/7",
        exchange -> {
          try (exchange) {
            boolean isKnown =
                "Basic YTpi".equals(exchange.getRequestHeaders().getFirst("Authorization"));
            exchange.sendResponseHeaders(isKnown ? 200 : 401, 0);
            exchange.getResponseBody().write(JSON.writeValueAsBytes(Map.of("schema", POINT)));
          }
        });
    registry.start();
    Path login = Files.writeString(files.resolve("login"), "basic.auth.user.info=a:b");
    Path point = Files.writeString(files.resolve("point.proto"), POINT);
    console =
        TestConsole.start(
            directory,
            Map.of(
                "tidelog.console.schema.registry.url",
                "http://127.0.0.1:" + registry.getAddress().getPort(),
                "tidelog.console.schema.registry.config",
                login.toString(),
                "tidelog.console.schema.files",
                "bare=" + point + "#Point"));
    fill(console);
  }

  @AfterAll
  static void stop() throws IOException {
    console.close();
    registry.stop(0);
  }

  private static String hex(String text) {
    return HexFormat.of().formatHex(text.getBytes(UTF_8));
  }

  private static KafkaProducer<byte[], byte[]> producer(TestConsole target) {
    return TestClients.bytesProducer(target.clientProperties());
  }

  private static void send(TestConsole target, String topic, List<String> values) {
    new Clients(target).createTopic(topic, 1);
    try (var producer = producer(target)) {
      for (String value : values) {
        var unused =
            producer.send(
                new ProducerRecord<>(topic, HexFormat.of().parseHex(value.replace(" ", ""))));
      }
    }
  }

  private static void fill(TestConsole target) throws IOException {
    new Clients(target).createTopic("_schemas", 1);
    List<String> schemas = List.of(ORDER, NULLS);
    try (var producer = producer(target)) {
      for (int id = 1; id <= schemas.size(); id++) {
        Map<String, ?> key = Map.of("keytype", "SCHEMA", "subject", "s", "version", id, "magic", 1);
        Map<String, ?> value =
            Map.of("subject", "s", "version", id, "id", id, "schema", schemas.get(id - 1));
        var unused =
            producer.send(
                new ProducerRecord<>(
                    "_schemas", JSON.writeValueAsBytes(key), JSON.writeValueAsBytes(value)));
      }
    }
    send(
        target,
        "orders",
        List.of(
            "0000000001 02 00 00",
            FAILED_ORDER,
            "0000000001 02 08",
            "0000000009 02",
            hex("{\"status\":\"FAILED\"}"),
            "0000000007 00 0803"));
  }

  private static JsonNode values(ApiClient client, String query) {
    return Clients.expect(200, client.get("/api/topics/orders/records?order=oldest" + query))
        .get("records");
  }

  private static List<String> offsets(String name, String text) {
    return column(
        values(console.anonymous(), "&" + name + "=" + URLEncoder.encode(text, UTF_8)), "/offset");
  }

  @Test
  void a_record_that_cannot_be_decoded_has_its_bytes_and_a_reason_and_the_others_are_decoded() {
    JsonNode records = values(console.anonymous(), "");
    assertThat(records.at("/0/value/decoded").toString())
        .isEqualTo(
            """
            {"id":1,"type":"AVRO","name":"Order",\
            "json":"{\\"id\\":1,\\"status\\":\\"PAID\\",\\"notes\\":{}}","truncated":false}\
            """);
    assertThat(records.at("/2/value/base64").asText()).isEqualTo("AAAAAAECCA==");
    assertThat(records.at("/2/value/decoded/error").asText()).endsWith("at byte 7, in status");
    assertThat(records.at("/3/value/decoded/error").asText())
        .contains("schema 9", "not in the registry at", "not in the topic _schemas");
    assertThat(records.at("/4/value").has("decoded")).isFalse();
    assertThat(records.at("/5/value/decoded/json").asText()).isEqualTo("{\"x\":3}");
  }

  @Test
  void a_schema_id_in_a_header_decodes_for_a_filter_and_the_response() throws Exception {
    new Clients(console).createTopic("headed", 1);
    ProducerRecord<byte[], byte[]> record = new ProducerRecord<>("headed", new byte[] {8, 3});
    record.headers().add("__value_schema_id", HexFormat.of().parseHex("000000000700"));
    try (var producer = producer(console)) {
      producer.send(record).get();
    }
    JsonNode found = console.get("/api/topics/headed/records?filter=value.x%3D3").json();
    assertThat(found.at("/records/0/value/decoded/json").asText()).isEqualTo("{\"x\":3}");
  }

  @Test
  void a_schema_file_decodes_records_without_a_prefix(@TempDir Path directory) {
    send(console, "bare", List.of("0805"));
    assertThat(
            console
                .get("/api/topics/bare/records")
                .json()
                .at("/records/0/value/decoded/json")
                .asText())
        .isEqualTo("{\"x\":5}");
    assertThatIllegalArgumentException()
        .isThrownBy(() ->
            TestConsole.start(directory, Map.of("tidelog.console.schema.files", "t=none.avsc")))
        .withMessageContaining("none.avsc does not exist");
  }

  @Test
  void a_setting_that_clients_can_describe_takes_no_password(@TempDir Path directory) {
    Map<String, String> settings =
        Map.of(
            "tidelog.console.schema.registry.url",
            "http://a:secret@127.0.0.1:" + registry.getAddress().getPort());
    assertThatIllegalArgumentException()
        .isThrownBy(() -> TestConsole.start(directory, settings))
        .withMessageContaining("must not hold a login")
        .withMessageNotContaining("secret");
  }

  @Test
  void filters_and_searches_see_the_fields_of_decoded_records_and_of_plain_json() {
    assertThat(offsets("filter", "value.status = \"FAILED\"")).containsExactly("1", "4");
    assertThat(offsets("filter", "value.id > 9007199254740992 or value.x = 3"))
        .containsExactly("1", "5");
    assertThat(offsets("q", "\"status\": \"FAILED\"")).containsExactly("1", "4");
    assertThat(offsets("q", "paid")).containsExactly("0");
    assertError(console.get("/api/topics/orders/records?filter=status"), 400, "at column 1");
  }

  @Test
  void records_that_are_expensive_to_decode_take_several_requests_and_none_is_skipped() {
    List<String> values = new ArrayList<>();
    for (int i = 0; i < 500; i++) {
      values.add(i % 100 == 99 ? "0000000001 02 02 00" : "0000000002 a09c01 00");
    }
    send(console, "nulls", values);
    JsonNode large = console.get("/api/topics/nulls/records?bytes=100000").json();
    assertThat(String.join("", large.findValuesAsText("json")).length())
        .isBetween(1 << 20, (1 << 20) + 50 * 256);
    for (String order : List.of("oldest", "newest")) {
      String query = "/api/topics/nulls/records?filter=value.id%3D1&order=" + order;
      List<String> found = new ArrayList<>();
      JsonNode page = console.get(query).json();
      assertThat(page.get("remaining").asLong()).isPositive();
      found.addAll(column(page.get("records"), "/offset"));
      while (page.get("remaining").asLong() > 0) {
        page = console.get(query + "&cursor=" + page.get("cursor").asText()).json();
        found.addAll(column(page.get("records"), "/offset"));
      }
      assertThat(found).containsExactlyInAnyOrder("99", "199", "299", "399", "499");
    }
  }

  @Test
  void the_topic_of_schemas_needs_read_and_works_without_a_broker(@TempDir Path directory)
      throws IOException {
    try (TestConsole secured = TestConsole.secured(directory, Map.of())) {
      fill(secured);
      ApiClient alice = secured.as("alice", "alice-secret");
      allowRead(secured, "orders");
      assertThat(values(secured.as("admin", "admin-secret"), "").at("/0/value/decoded").has("json"))
          .isTrue();

      assertThat(values(alice, "").at("/0/value/decoded/error").asText())
          .endsWith("the user lacks READ on the topic _schemas");
      assertThat(values(alice, "&limit=1&schemas=true").toString()).doesNotContain("Order");
      assertThat(values(alice, "&filter=value.id%3D1")).isEmpty();
      assertThat(
              alice
                  .get("/api/topics/orders/records?filter=value.id%3D1")
                  .json()
                  .path("undecoded")
                  .asText())
          .endsWith("the user lacks READ on the topic _schemas");
      assertThat(alice.get("/api/topics/orders/partitions/0/batch?offset=0").text())
          .doesNotContain("PAID");

      allowRead(secured, "_schemas");
      assertThat(values(alice, "&limit=1&schemas=true").at("/0/value/decoded/schema").asText())
          .isEqualTo(ORDER);
    }
    try (TestConsole stopped = TestConsole.onDirectory(directory)) {
      assertThat(
              column(
                  values(stopped.anonymous(), "&filter=value.status%3DPAID"),
                  "/value/decoded/name"))
          .containsExactly("Order");
    }
  }

  @Test
  @Tag("long")
  void a_node_without_a_replica_reads_the_schemas_from_their_leader(@TempDir Path directory)
      throws IOException {
    int controller = Ports.free();
    try (TestConsole one =
        TestConsole.secured(
            directory.resolve("1"), TestNodes.settings(1, Ports.free(), controller))) {
      fill(one);
      try (TestConsole two =
          TestConsole.secured(
              directory.resolve("2"), TestNodes.settings(2, Ports.free(), controller))) {
        ApiClient admin = two.as("admin", "admin-secret");
        await()
            .atMost(Duration.ofMinutes(1))
            .untilAsserted(() ->
                assertThat(
                        column(values(admin, "&filter=value.status%3DPAID"), "/value/decoded/name"))
                    .containsExactly("Order"));
      }
    }
  }

  private static void allowRead(TestConsole secured, String topic) {
    AclBinding read =
        new AclBinding(
            new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
            new AccessControlEntry("User:alice", "*", AclOperation.READ, AclPermissionType.ALLOW));
    join(secured.admin().createAcls(List.of(read)).all());
  }

  @Test
  void the_page_shows_decoded_records_and_schemas_and_markup_stays_text() {
    BROWSER.open(console.url("/topics/orders"));
    BROWSER.awaitText("tbody", "{\"id\":1,\"status\":\"PAID\",\"notes\":{}}");
    BROWSER.awaitText("tbody", "not decoded");

    BROWSER.type(BROWSER.field("Filter"), "value.status = FAILED and value.id > 1" + Keys.ENTER);
    BROWSER.awaitText("1 result in 6 of 6 offsets");
    BROWSER.awaitText(".notice", "of partition 0 was not decoded");
    BROWSER.clickText("Details");
    BROWSER.awaitText(".record-detail", "\"id\": 9007199254740993");
    BROWSER.awaitText(".record-detail", "\"%1$s\": \"%1$s\"".formatted(MARKUP));
    BROWSER.awaitText(".record-schema", "Avro · Order · schema id 1");
    showSchema("\"doc\": \"" + MARKUP);
    BROWSER.screenshot("decoded-record");

    BROWSER.open(console.url("/topics/orders?filter=offset%3D5"));
    BROWSER.clickText("Details");
    showSchema(POINT);

    BROWSER.open(console.url("/topics/orders?filter=offset%3D2"));
    BROWSER.clickText("Details");
    BROWSER.awaitText(".record-detail", "outside the 2 symbols of an enum");
    BROWSER.awaitText(".record-detail", "00 00 00 00 01 02 08");

    BROWSER.expectError("400");
    BROWSER.type(BROWSER.field("Filter"), "value.status" + Keys.ENTER);
    BROWSER.awaitText("Invalid filter: expected =");
  }

  private static void showSchema(String expected) {
    BROWSER.click(".record-schema button:enabled");
    BROWSER.awaitText(".record-schema pre", expected);
    assertThat(BROWSER.all("main img")).isEmpty();
  }

  @Test
  void the_byte_view_shows_the_prefix_and_the_fields() {
    BROWSER.open(console.url("/topics/orders/partitions/0/batch?offset=1"));
    BROWSER.click(".field-tree [data-field='value schema id']");
    BROWSER.awaitText(".inspector", "AVRO Order");
    BROWSER.click(".field-tree [data-field='value.status']");
    BROWSER.awaitText(".inspector", "\"FAILED\"");
    BROWSER.awaitText(".field-tree", "value.notes." + MARKUP);
    assertThat(BROWSER.all("main img")).isEmpty();
    BROWSER.screenshot("decoded-bytes");
  }

  @Test
  void a_download_is_oldest_first_in_either_order_and_over_several_pages() throws IOException {
    List<String> numbers = new ArrayList<>();
    for (int i = 0; i < 600; i++) {
      numbers.add(hex("" + i));
    }
    send(console, "numbers", numbers);
    for (String query : List.of("", "?order=oldest")) {
      BROWSER.open(console.url("/topics/numbers" + query));
      BROWSER.script(
          "URL.createObjectURL = (blob) => { blob.text().then((text) => { window.saved = text }); return '' }; HTMLAnchorElement.prototype.click = () => {}");
      BROWSER.clickText("Download");
      BROWSER.clickText("Save");
      BROWSER.await("the file", () -> BROWSER.script("return window.saved") != null);
      List<String> saved = new ArrayList<>();
      for (String line : ((String) BROWSER.script("return window.saved")).lines().toList()) {
        saved.add(hex(JSON.readTree(line).at("/value/text").asText()));
      }
      assertThat(saved).isEqualTo(numbers);
    }
  }

  @Test
  void a_phone_shows_the_partition() {
    BROWSER.narrow();
    BROWSER.open(console.url("/topics/orders"));
    BROWSER.awaitText(".records thead", "Partition");
    assertThat(BROWSER.text(".records thead")).doesNotContain("Timestamp");
    assertThat(BROWSER.script("return document.documentElement.scrollWidth <= innerWidth"))
        .isEqualTo(true);
    BROWSER.screenshot("records-phone");
  }
}
