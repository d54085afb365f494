package io.tidelog.console.pages;

import static io.tidelog.console.pages.Clients.T0;
import static io.tidelog.console.pages.Clients.assertError;
import static io.tidelog.console.pages.Clients.column;
import static io.tidelog.console.pages.Clients.expect;
import static io.tidelog.console.pages.Clients.join;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidelog.console.ConsoleSettings;
import io.tidelog.console.testing.ApiClient;
import io.tidelog.console.testing.Browser;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.registry.RegistrySettings;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;

/** The record pages neither change nor misread data, and say what they leave out. In Chromium. */
@Tag("long")
class RecordsBrowserTest {
  @RegisterExtension static final Browser BROWSER = Browser.shared();

  private static final String TIME = "Time (Europe/Berlin)";
  private static final Duration TAIL_POLL = Duration.ofSeconds(1);
  private static final Duration TOPIC_POLL = Duration.ofSeconds(5);

  @TempDir static Path directory;
  private static TestConsole console;
  private static Clients clients;

  @BeforeAll
  static void start() throws IOException {
    startOn(0);
  }

  private static void startOn(int port) throws IOException {
    console =
        TestConsole.start(
            directory,
            Map.of(
                ConsoleSettings.ADDRESS,
                "127.0.0.1:" + port,
                ConsoleSettings.WRITABLE,
                "true",
                RegistrySettings.ADDRESS,
                "127.0.0.1:0",
                "message.max.bytes",
                "8000000"));
    clients = new Clients(console);
  }

  @AfterAll
  static void stop() throws IOException {
    console.close();
  }

  private static void store(String topic, byte[] key, byte[] value, Header... headers) {
    Map<String, Object> settings = console.clientProperties();
    settings.put("max.request.size", 8_000_000);
    try (var producer = TestClients.bytesProducer(settings)) {
      join(producer.send(new ProducerRecord<>(topic, 0, key, value, List.of(headers))));
    }
  }

  private static List<JsonNode> stored(String topic) {
    return clients.allRecords("/api/topics/" + topic + "/records?order=oldest");
  }

  private static int register(String subject, String type, String schema) {
    Map<String, String> body = Map.of("schemaType", type, "schema", schema);
    ApiClient registry = new ApiClient(console.registryUrl());
    return expect(200, registry.send("POST", "/subjects/" + subject + "/versions", body))
        .get("id")
        .asInt();
  }

  private static void choose(String label, String value) {
    By option = By.xpath("option[@value='%1$s' or .='%1$s']".formatted(value));
    BROWSER.field(label).findElement(option).click();
  }

  private static void awaitValue(String label, String value) {
    BROWSER.await(
        value + " in " + label, () -> value.equals(BROWSER.field(label).getDomProperty("value")));
  }

  private static void openResend(String topic) {
    BROWSER.open(console.url("/topics/" + topic + "?offset=0"));
    BROWSER.clickText("Details");
    BROWSER.clickText("Resend");
  }

  private static void send() {
    BROWSER.clickText("Send");
    BROWSER.awaitText(".toast", "Produced to");
  }

  /** Presses Save in the open dialog, and returns the lines of the file. */
  private static List<JsonNode> save() throws IOException {
    BROWSER.script(
        "window.saved = null; HTMLAnchorElement.prototype.click = () => {};"
            + "URL.createObjectURL = (blob) => { blob.text().then((text) => { saved = text }); return '' }");
    BROWSER.clickText("Save");
    BROWSER.await("the file", () -> (Boolean) BROWSER.script("return saved !== null"));
    return new ObjectMapper()
        .readerFor(JsonNode.class)
        .<JsonNode>readValues((String) BROWSER.script("return saved"))
        .readAll();
  }

  @Test
  void a_download_has_every_match_of_the_search_that_is_typed() throws IOException {
    clients.createTopic("many", 3);
    clients.sendNumbered("many", 3, 2000);
    BROWSER.open(console.url("/topics/many"));
    BROWSER.type(BROWSER.field("Search"), "v1");
    BROWSER.clickText("Download");
    BROWSER.screenshot("download");

    assertThat(column(save(), "/value/text"))
        .hasSize(1111)
        .isEqualTo(
            IntStream.range(0, 2000)
                .mapToObj(n -> "v" + n)
                .filter(v -> v.startsWith("v1"))
                .toList());
    BROWSER.awaitText(".toast.tone-good", "Downloaded 1,111 records.");

    BROWSER.clickText("Download");
    BROWSER.type(BROWSER.field("Most records"), "2");
    assertThat(column(save(), "/value/text")).containsExactly("v1998", "v1999");
    BROWSER.awaitText(".toast", "Your limit left out 1,998 older offsets.");
  }

  @ParameterizedTest
  @CsvSource({"oldest, 550, 50", "newest, 50, 50", "oldest, 500, 0"})
  void a_download_reports_the_unread_records_that_are_deleted_meanwhile(
      String order, int before, int lost) throws IOException {
    String topic = order + before;
    clients.createTopic(topic, 1);
    clients.sendNumbered(topic, 1, 600);
    BROWSER.open(console.url("/topics/" + topic + "?order=" + order));
    BROWSER.clickText("Download");
    BROWSER.script(
        """
        const [topic, offset] = arguments, realFetch = fetch
        const deletion = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: `{"before":{"0":${offset}}}` }
        window.fetch = async (url, init) => {
          if (url.includes('cursor=')) await realFetch(`/api/topics/${topic}/deletion`, deletion)
          return realFetch(url, init)
        }
        """,
        topic,
        before);

    assertThat(save()).hasSize(600 - lost);
    if (lost > 0) {
      BROWSER.awaitText("dialog", "removed up to 50 offsets that the download had not read yet");
    } else {
      BROWSER.awaitText(".toast.tone-good", "Downloaded 600 records.");
    }
  }

  @Test
  void the_tail_is_not_live_while_the_page_is_out_of_date() {
    clients.createTopic("frozen", 1);
    BROWSER.open(console.url("/topics/frozen?tail=true"));
    BROWSER.awaitText(".records-status", "Live");
    BROWSER.script("window.fetch = () => new Promise(() => {})");
    BROWSER.skipToText(Duration.ofSeconds(10), ".stale-notice", "has not responded");
    BROWSER.awaitText(".records-status", "Interrupted");
  }

  @Test
  void the_dialog_says_at_once_why_records_cannot_be_deleted() {
    clients.createTopic("keyed", 1, Map.of("cleanup.policy", "compact"));
    register("kept-value", "AVRO", "\"int\"");
    BROWSER.expectError("400");
    Map.of("keyed", "set compact,delete", "_schemas", "belongs to the schema registry, so")
        .forEach((topic, reason) -> {
          BROWSER.open(console.url("/topics/" + topic));
          BROWSER.clickText("Delete records");
          BROWSER.awaitText("dialog [role=alert]", reason);
        });
    assertThat(
            console.send("POST", "/api/topics/_schemas/deletion", "{\"before\":{\"0\":1}}").text())
        .contains("belongs to the schema registry")
        .doesNotContain("cleanup.policy");
  }

  @Test
  void a_download_and_its_page_outlast_an_exceeded_quota() {
    clients.createTopic("metered", 1);
    clients.sendNumbered("metered", 1, 3);
    BROWSER.open(console.url("/topics/metered"));
    BROWSER.awaitText("tbody", "v2");
    BROWSER.clickText("Download");
    BROWSER.script(
        """
        const realFetch = fetch
        window.isOver = true
        HTMLAnchorElement.prototype.click = () => {}
        window.fetch = async (url, init) => isOver
            ? Response.json({ error: 'Over its quota.' }, { status: 429, headers: { 'Retry-After': '1' } })
            : realFetch(url, init)
        """);
    BROWSER.clickText("Save");
    BROWSER.skipToText(TOPIC_POLL, ".stale-notice", "Over its quota.");
    BROWSER.script("isOver = false");
    BROWSER.skipToText(TAIL_POLL, ".toast.tone-good", "Downloaded 3 records.");
  }

  @Test
  void a_download_has_large_keys_and_values_whole_and_names_what_it_lacks() throws IOException {
    byte[] binary = new byte[(2 << 20) + 1];
    new Random(1).nextBytes(binary);
    String text = "aé".repeat(1_000_000);
    clients.createTopic("large", 1);
    store("large", binary, text.getBytes(UTF_8));
    store("large", null, null, new RecordHeader("huge", binary));
    BROWSER.open(console.url("/topics/large"));
    BROWSER.clickText("Download");

    JsonNode whole = save().getFirst();
    assertThat(Base64.getDecoder().decode(whole.at("/key/base64").asText())).isEqualTo(binary);
    assertThat(whole.at("/value/text").asText().equals(text)).as("the value is whole").isTrue();
    assertThat(whole.findValuesAsText("truncated")).containsOnly("false");
    BROWSER.awaitText("dialog", "The file has 2 records, and is incomplete");
    BROWSER.awaitText("dialog", "are truncated: 1 line, at offset 1 of partition 0.");
    assertThat(BROWSER.all(".toast")).isEmpty();
    BROWSER.screenshot("download-incomplete");
  }

  @Test
  void a_download_has_the_decoded_json_of_every_record_whole() throws IOException {
    int id = register("decoded-value", "JSON", "{\"type\":\"string\"}");
    String json = "\"" + "x".repeat(300_000) + "\"";
    clients.createTopic("decoded", 1);
    for (int i = 0; i < 5; i++) {
      clients.send("decoded", null, "\0\0\0\0" + (char) id + json);
    }
    BROWSER.open(console.url("/topics/decoded"));
    BROWSER.clickText("Download");

    assertThat(column(save(), "/value/decoded/json").stream().map(String::length))
        .hasSize(5)
        .containsOnly(json.length());
  }

  @Test
  void a_time_as_the_table_prints_it_finds_that_record_and_an_invalid_date_is_an_error() {
    clients.createTopic("hours", 1);
    long first = Instant.parse("2023-01-04T22:00:00Z").toEpochMilli();
    clients.send(
        IntStream.range(0, 4)
            .mapToObj(n -> new ProducerRecord<>("hours", 0, first + n * 3_600_000L, "k", "v" + n))
            .toList());
    BROWSER.open(console.url("/topics/hours"));
    BROWSER.awaitText("thead", "Timestamp (Europe/Berlin)");
    BROWSER.awaitText("tbody tr:nth-child(3)", "2023-01-05 00:00:00.000");
    BROWSER.type(BROWSER.field("Filter"), "timestamp = \"2023-01-05 00:00:00.000\"" + Keys.ENTER);
    BROWSER.awaitText("1 result in");
    assertThat(BROWSER.text(".record-value")).isEqualTo("v1");

    BROWSER.open(console.url("/topics/hours"));
    choose("Start", "time");
    BROWSER.awaitText("No records from here on");
    BROWSER.type(BROWSER.field(TIME), "2023-01-05" + Keys.ENTER);
    BROWSER.awaitText("tbody tr:first-child", "v1");
    BROWSER.screenshot("records-time");
    BROWSER.expectError("400");
    BROWSER.type(BROWSER.field(TIME), "2023-02-30" + Keys.ENTER);
    BROWSER.awaitText("The time is invalid");

    BROWSER.open(console.url("/topics/hours?time=2023-01-05&zone=UTC"));
    BROWSER.awaitText("tbody tr:first-child", "v2");
    BROWSER.awaitText("This link's times were read in UTC");

    for (String midnight : List.of("2023-01-05", "2023-01-05 00:00")) {
      BROWSER.open(console.url("/topics/hours/partitions/0"));
      BROWSER.clickText("By time");
      BROWSER.type(BROWSER.field(TIME), midnight + Keys.ENTER);
      BROWSER.find(".steps a.button[href$='batch?offset=1']");
    }
    BROWSER.type(BROWSER.field(TIME), "2023-02-30" + Keys.ENTER);
    BROWSER.awaitText(".lookup", "The time is invalid");
    BROWSER.screenshot("lookup-invalid");
  }

  @Test
  void resend_converts_the_content_to_the_chosen_format_or_keeps_the_format() {
    clients.createTopic("formats", 1);
    store(
        "formats",
        new byte[] {-1},
        "\1hi".getBytes(UTF_8),
        new RecordHeader("h", "ok".getBytes(UTF_8)));
    openResend("formats");
    awaitValue("Value", "01 68 69");
    choose("Value format", "text");
    awaitValue("Value", "\1hi");
    choose("Key format", "text");
    BROWSER.awaitText(".field-error", "cannot be converted");
    awaitValue("Key format", "hex");
    choose("Format of header 1", "base64");
    awaitValue("Value of header 1", "b2s=");
    BROWSER.screenshot("resend-formats");
    send();

    openResend("formats");
    BROWSER.type(BROWSER.field("Value"), "68 6f");
    choose("Value format", "null");
    choose("Value format", "text");
    send();

    List<JsonNode> records = stored("formats");
    for (String part : List.of("key", "value", "headers")) {
      assertThat(records.get(1).get(part)).isEqualTo(records.getFirst().get(part));
    }
    assertThat(records.get(2).at("/value/text").asText()).isEqualTo("ho");
  }

  @Test
  void a_search_finds_escaped_json_and_outlasts_a_change_of_the_tab() {
    clients.createTopic("names", 1);
    clients.send("names", "k", "{\"name\":\"Bj\\u00f6rn\"}");
    clients.send("names", "k", "{\"name\":\"Bjarne\"}");
    BROWSER.open(console.url("/topics/names"));
    BROWSER.type(BROWSER.field("Search"), "Björn" + Keys.ENTER);
    BROWSER.awaitText("1 result in 2 of 2 offsets");
    assertThat(BROWSER.text("mark")).isEqualTo("Bj\\u00f6rn");

    BROWSER.clickText("Configs");
    BROWSER.awaitText("retention.ms");
    BROWSER.clickText("Records");
    BROWSER.awaitText("1 result in 2 of 2 offsets");
  }

  @Test
  void the_tail_holds_its_rows_in_a_pause_and_goes_on_after_a_restart() throws IOException {
    clients.createTopic("live", 1);
    clients.sendNumbered("live", 1, 50);
    int port = URI.create(console.url("")).getPort();
    // Under this name the browser stays on the page while the console stops.
    BROWSER.open("http://localhost:" + port + "/topics/live?tail=true");
    BROWSER.awaitText(".records-status", "50 records");
    BROWSER.clickText("Pause");
    clients.send("live", "k", "during the pause");
    BROWSER.script(
        "fireTimers(1000); window.realFetch = fetch; window.polls = 0;"
            + "window.fetch = (url, init) => { polls += url.includes('/records'); return realFetch(url, init) }; fireTimers(1000)");
    BROWSER.awaitText(".records-status", "Paused");
    assertThat(BROWSER.script("return polls")).isEqualTo(0L);
    assertThat(BROWSER.all("tbody tr")).hasSize(50);
    BROWSER.screenshot("tail-paused");
    BROWSER.clickText("Resume");
    BROWSER.skipToText(TAIL_POLL, ".records-status", "51 records");

    BROWSER.expectError("Failed to load resource");
    console.close();
    try {
      BROWSER.skipToText(TAIL_POLL, ".records-status", "Interrupted");
      BROWSER.screenshot("tail-interrupted");
    } finally {
      startOn(port);
    }
    clients.send("live", "k", "after the restart");
    BROWSER.skipToText(TAIL_POLL, ".records-status", "52 records");
    assertThat(BROWSER.text(".records-status")).contains("Live");
  }

  @Test
  void the_tail_never_mixes_the_records_of_a_deleted_topic_and_a_new_one() {
    clients.createTopic("again", 2);
    clients.send("again", "k", "old record");
    BROWSER.open(console.url("/topics/again?tail=true"));
    BROWSER.awaitText("tbody", "old record");
    BROWSER.expectError("409");
    BROWSER.expectError("404");
    join(console.admin().deleteTopics(List.of("again")).all());
    clients.createTopic("again", 1);
    clients.sendNumbered("again", 1, 3);
    BROWSER.skipToText(TAIL_POLL, "tbody", "v2");
    assertThat(BROWSER.text("tbody")).contains("v0").doesNotContain("old record");
    BROWSER.awaitText("The topic was deleted and created again");

    BROWSER.open(console.url("/topics/again"));
    BROWSER.awaitText("tbody", "v2");
    join(console.admin().deleteTopics(List.of("again")).all());
    BROWSER.skipToText(TOPIC_POLL, "main", "does not exist");
    clients.createTopic("again", 1);
    clients.send("again", "k", "third record");
    BROWSER.skipToText(TOPIC_POLL, ".page-head", "1 offset ");
    BROWSER.await("no old row", () -> !BROWSER.text(".card").contains("v2"));
  }

  @Test
  void a_failed_resend_with_five_headers_shows_its_error_in_view_and_outlives_its_topic() {
    clients.createTopic("headers", 1);
    store(
        "headers",
        null,
        "draft".getBytes(UTF_8),
        IntStream.range(0, 5)
            .mapToObj(n -> new RecordHeader("h" + n, new byte[] {1}))
            .toArray(Header[]::new));
    BROWSER.narrow();
    openResend("headers");
    awaitValue("Value", "draft");
    BROWSER.expectError("404");
    join(console.admin().deleteTopics(List.of("headers")).all());
    BROWSER.skipToText(TOPIC_POLL, "main", "does not exist");
    BROWSER.clickText("Send");

    BROWSER.awaitText("dialog [role=alert]", "does not exist");
    String isInView =
        """
        const error = document.querySelector('dialog [role=alert]'), box = error.getBoundingClientRect()
        return error.contains(document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2))
        """;
    assertThat(BROWSER.script(isInView)).isEqualTo(true);
    awaitValue("Value", "draft");
    BROWSER.screenshot("resend-failed");
  }

  @Test
  void a_lost_response_to_send_does_not_claim_that_nothing_was_stored() {
    clients.createTopic("lost", 1);
    BROWSER.open(console.url("/topics/lost"));
    BROWSER.clickText("Produce");
    BROWSER.type(BROWSER.field("Value"), "stored");
    BROWSER.script(
        "const real = fetch; window.fetch = (url, init) => real(url, init).then((response) =>"
            + " init.method === 'POST' ? Promise.reject(new TypeError('Failed to fetch')) : response)");
    BROWSER.clickText("Send");

    BROWSER.awaitText("dialog", "may or may not have taken effect");
    awaitValue("Value", "stored");
    assertThat(column(stored("lost"), "/value/text")).containsExactly("stored");
  }

  @Test
  void the_form_encodes_the_protobuf_message_that_is_chosen() {
    clients.createTopic("shapes", 1);
    String schema =
        "syntax = 'proto3'; message Line { int32 x = 1; } message Point { int32 x = 2; }";
    int id = register("shapes-value", "PROTOBUF", schema);
    BROWSER.open(console.url("/topics/shapes"));
    BROWSER.clickText("Produce");
    awaitValue("Value message", "Line");
    choose("Value message", "Point");
    BROWSER.type(BROWSER.field("Value"), "{\"x\": 3}");
    BROWSER.screenshot("produce-message");
    send();

    byte[] value =
        Base64.getDecoder().decode(stored("shapes").getFirst().at("/value/base64").asText());
    assertThat(HexFormat.of().formatHex(value)).isEqualTo("00%08x02021003".formatted(id));
  }

  @Test
  void the_records_of_the_plan_are_deleted_and_no_later_one() {
    clients.createTopic("purged", 2);
    clients.sendNumbered("purged", 2, 10);
    BROWSER.open(console.url("/topics/purged"));
    BROWSER.clickText("Delete records");
    BROWSER.awaitText("dialog", "This deletes 10 offsets in 2 partitions");
    assertThat(BROWSER.find("dialog [type=submit]").isEnabled()).isFalse();
    BROWSER.type(BROWSER.field("Type the topic's name to confirm"), "purged");
    BROWSER.screenshot("delete-records");
    clients.send("purged", "k", "later");
    BROWSER.clickText("Delete records");

    BROWSER.awaitText(".records-status", "1 record");
    assertThat(column(stored("purged"), "/value/text")).containsExactly("later");
  }

  @Test
  void a_deletion_ends_at_a_time_or_an_offset_and_rejects_what_is_unsafe() {
    String path = "/api/topics/trimmed/deletion";
    clients.createTopic("trimmed", 2);
    clients.sendNumbered("trimmed", 2, 10);
    JsonNode plan = clients.get(path + "?time=" + (T0 + 3));
    assertThat(plan.get("before")).hasToString("{\"0\":2,\"1\":1}");
    assertThat(clients.get(path + "?partition=1&offset=4").get("before")).hasToString("{\"1\":4}");
    assertError(console.get(path + "?offset=4"), 400, "Choose one partition");
    assertError(console.get(path + "?partition=1&offset=6"), 400, "ends at offset 5");
    assertError(console.send("POST", path, "{\"before\":{\"0\":5,\"1\":-1}}"), 400, "0 or more");
    assertError(
        console.send("POST", path, "{\"before\":{\"0\":5,\"2\":1}}"), 404, "no partition 2");
    assertError(
        console.send("POST", path, "{\"topicId\":\"other\",\"before\":{\"0\":5}}"),
        409,
        "created again");
    expect(204, console.send("POST", path, plan.toString()));
    assertThat(column(stored("trimmed"), "/value/text")).hasSize(7).startsWith("v3");

    clients.createTopic("table", 1, Map.of("cleanup.policy", "compact"));
    clients.send("table", "k", "v");
    assertError(
        console.send("POST", "/api/topics/table/deletion", "{\"before\":{\"0\":1}}"),
        400,
        "cleanup.policy");
  }

  @Test
  void a_link_to_a_deleted_offset_says_that_the_record_is_gone() {
    clients.createTopic("linked", 1);
    clients.sendNumbered("linked", 1, 5);
    var before = Map.of(new TopicPartition("linked", 0), RecordsToDelete.beforeOffset(3));
    join(console.admin().deleteRecords(before).all());

    BROWSER.open(console.url("/topics/linked?partition=0&offset=1"));
    BROWSER.awaitText("Partition 0 has no record at offset 1");
    BROWSER.screenshot("deleted-offset");
    BROWSER.open(console.url("/topics/linked?partition=0&offset=3"));
    BROWSER.awaitText("tbody", "v3");
    assertThat(BROWSER.text("main")).doesNotContain("has no record");
  }
}
