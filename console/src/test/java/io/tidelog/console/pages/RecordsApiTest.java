package io.tidelog.console.pages;

import static io.tidelog.console.pages.Clients.T0;
import static io.tidelog.console.pages.Clients.assertError;
import static io.tidelog.console.pages.Clients.column;
import static io.tidelog.console.pages.Clients.join;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.console.testing.Response;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.storage.ids.TopicPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Records that Kafka's Java client produced, read through the API. */
@SuppressWarnings("try") // Some clients only have to stay open.
class RecordsApiTest {
  private static final String NUMBERS = "/api/topics/numbers/records";
  private static final int COUNT = 300;

  private static TestConsole console;
  private static Clients clients;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    console = TestConsole.start(directory, Map.of("log.cleaner.backoff.ms", "20"));
    clients = new Clients(console);
    clients.createTopic("numbers", 3);
    clients.sendNumbered("numbers", 3, COUNT);
  }

  @AfterAll
  static void stop() throws IOException {
    console.close();
  }

  private static List<String> values(String query) {
    return column(clients.get(query).get("records"), "/value/text");
  }

  @ParameterizedTest
  @ValueSource(ints = {7, 100, 500})
  void pages_hold_every_record_once_in_timestamp_order(int limit) {
    List<String> expected =
        new ArrayList<>(IntStream.range(0, COUNT).mapToObj(n -> "v" + n).toList());
    assertThat(column(clients.allRecords(NUMBERS + "?order=oldest&limit=" + limit), "/value/text"))
        .isEqualTo(expected);
    Collections.reverse(expected);
    assertThat(column(clients.allRecords(NUMBERS + "?limit=" + limit), "/value/text"))
        .isEqualTo(expected);
  }

  @Test
  void a_time_and_a_filter_are_read_in_the_zone_of_the_user() {
    String inTokyo = NUMBERS + "?limit=1&order=oldest&zone=Asia/Tokyo&";

    assertThat(values(inTokyo + "time=2023-11-15T07:13:20.100")).containsExactly("v100");
    assertThat(values(inTokyo + "filter=timestamp%3E%3D2023-11-15T07:13:20.100"))
        .containsExactly("v100");
  }

  @Test
  void a_page_starts_at_an_offset_or_a_time_in_either_direction() {
    assertThat(values(NUMBERS + "?partition=1&offset=10&limit=2")).containsExactly("v31", "v34");
    assertThat(values(NUMBERS + "?partition=1&offset=10&limit=2&order=newest"))
        .containsExactly("v31", "v28");
    assertThat(values(NUMBERS + "?limit=3&time=" + (T0 + 100)))
        .containsExactly("v100", "v101", "v102");
    assertThat(values(NUMBERS + "?limit=3&order=newest&time=" + (T0 + 100)))
        .containsExactly("v100", "v99", "v98");
    assertThat(values(NUMBERS + "?offset=" + Long.MAX_VALUE)).isEmpty();
    assertThat(values(NUMBERS + "?limit=1&order=newest&offset=" + Long.MAX_VALUE))
        .containsExactly("v299");
  }

  @ParameterizedTest
  @ValueSource(strings = {"gzip", "snappy", "lz4", "zstd"})
  void compressed_records_are_shown_and_searched(String codec) {
    clients.createTopic(codec, 1);
    try (var producer = clients.producer(Map.of("compression.type", codec, "linger.ms", 1000))) {
      var sent =
          IntStream.range(0, 40)
              .mapToObj(n -> producer.send(new ProducerRecord<>(codec, "k", "value " + n + ".")))
              .toList();
      producer.flush();
      sent.forEach(Clients::join);
    }
    JsonNode found = clients.get("/api/topics/" + codec + "/records?q=value+17.").get("records");
    assertThat(column(found, "/offset")).containsExactly("17");
    assertThat(column(found, "/compression")).containsExactly(codec);
  }

  @Test
  void a_search_covers_keys_values_and_headers_and_ignores_case() {
    clients.createTopic("words", 1);
    ProducerRecord<String, String> tagged = new ProducerRecord<>("words", "c", "3");
    tagged.headers().add("trace", "a needle".getBytes(UTF_8));
    clients.send(
        List.of(
            new ProducerRecord<>("words", "Needle", "1"),
            new ProducerRecord<>("words", "b", "neneedle in KÖLN"),
            tagged));
    Map<String, List<String>> offsets =
        Map.of(
            "q=needle", List.of("2", "1", "0"),
            "q=needle&in=key", List.of("0"),
            "q=needle&in=value", List.of("1"),
            "q=needle&in=headers", List.of("2"),
            "q=TRACE", List.of("2"),
            "q=Needle&matchCase", List.of("0"),
            "q=k%C3%B6ln", List.of("1"),
            "q=needles", List.of());
    offsets.forEach((query, expected) ->
        assertThat(
                column(clients.get("/api/topics/words/records?" + query).get("records"), "/offset"))
            .as(query)
            .isEqualTo(expected));
  }

  @Test
  void a_long_search_returns_a_cursor_and_pages_are_bounded_by_size() {
    clients.createTopic("large", 1);
    // Compression keeps the topic small. The small records at the end make the first window too
    // wide.
    try (var producer = clients.producer(Map.of("compression.type", "zstd"))) {
      for (int n = 0; n < 103; n++) {
        String value = n < 100 ? "x".repeat(900_000) : "small";
        join(producer.send(new ProducerRecord<>("large", n == 0 ? "first" : "other", value)));
      }
    }
    String search = "/api/topics/large/records?q=first&in=key";
    JsonNode page = clients.get(search);
    assertThat(page.get("records")).isEmpty();
    assertThat(page.get("remaining").asLong())
        .isBetween(1L, 102L)
        .isEqualTo(103 - page.get("passed").asLong());
    assertThat(column(clients.allRecords(search), "/offset")).containsExactly("0");

    assertThat(clients.get("/api/topics/large/records?order=oldest&bytes=1000000").get("records"))
        .hasSize(3);
    JsonNode value =
        clients.get("/api/topics/large/records?offset=0&limit=1").at("/records/0/value");
    assertThat(value.get("size").asInt()).isEqualTo(900_000);
    assertThat(value.get("text").asText()).hasSize(2048);
    assertThat(value.get("truncated").asBoolean()).isTrue();
    Response raw = console.get("/api/topics/large/raw?partition=0&offset=0");
    assertThat(raw.bytes()).hasSize(900_000);
    assertThat(raw.header("Content-Disposition")).contains("attachment", "large-0-0.value");
  }

  @Test
  void null_empty_binary_and_truncated_payloads_are_told_apart() {
    clients.createTopic("odd", 1);
    ProducerRecord<String, String> binary = new ProducerRecord<>("odd", "", "\0\1");
    binary.headers().add("h", new byte[] {-1}).add("h", null);
    clients.send(
        List.of(
            new ProducerRecord<>("odd", null, "aé"),
            new ProducerRecord<>("odd", "gone", null),
            binary));
    JsonNode records = clients.get("/api/topics/odd/records?offset=0&bytes=2").get("records");
    assertThat(records.at("/0/key").isNull()).isTrue();
    assertThat(records.at("/0/value"))
        .hasToString("{\"size\":3,\"text\":\"a\",\"truncated\":true}");
    assertThat(records.at("/1/value").isNull()).isTrue();
    assertThat(records.at("/2/key")).hasToString("{\"size\":0,\"text\":\"\",\"truncated\":false}");
    assertThat(records.at("/2/value/base64").asText()).isEqualTo("AAE=");
    assertThat(records.at("/2/headers/0/value/base64").asText()).isEqualTo("/w==");
    assertThat(records.at("/2/headers/1/value").isNull()).isTrue();
    assertError(console.get("/api/topics/odd/raw?partition=0&offset=1"), 404, "is null");
    assertError(
        console.get("/api/topics/odd/raw?partition=0&offset=3"), 404, "no record at offset 3");
  }

  @Test
  void aborted_open_and_control_records_are_marked() {
    clients.createTopic("pay", 1);
    try (var unused = clients.sendTransactions("pay", "payments")) {
      JsonNode records = clients.get("/api/topics/pay/records?order=oldest").get("records");
      assertThat(column(records, "/transaction"))
          .containsExactly("committed", "", "aborted", "", "open");
      assertThat(column(records, "/control")).containsExactly("", "commit", "", "abort", "");
      assertThat(values("/api/topics/pay/records?committed")).containsExactly("kept");
      // A tail from this head must still get the open record once it commits.
      assertThat(clients.get("/api/topics/pay/records?committed").get("head").asText())
          .isEqualTo("4");

      JsonNode transaction = clients.get("/api/transactions?open").at("/transactions/0");
      assertThat(transaction.get("state").asText()).isEqualTo("Ongoing");
      assertThat(transaction.get("partitions"))
          .hasToString("[{\"topic\":\"pay\",\"partitions\":[0]}]");
      JsonNode open = clients.get("/api/transactions/open").get("open");
      assertThat(column(open, "/firstOffset")).containsExactly("4");
      assertThat(column(open, "/transactionalId")).containsExactly("payments");
      assertThat(
              clients
                  .get("/api/topics/pay/partitions")
                  .at("/partitions/0/lastStableOffset")
                  .asInt())
          .isEqualTo(4);
    }
  }

  @Test
  void paging_passes_the_gaps_that_compaction_leaves() throws IOException {
    clients.createTopic(
        "table", 1, Map.of("cleanup.policy", "compact", "min.cleanable.dirty.ratio", "0"));
    clients.send(
        IntStream.range(0, 3000)
            .mapToObj(n -> new ProducerRecord<>("table", n % 1000 == 5 ? "k" + n : "same", "v"))
            .toList());
    console
        .broker()
        .internals()
        .store()
        .find(new TopicPartition("table", 0))
        .orElseThrow()
        .rollIfNotEmpty();
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> values("/api/topics/table/records").size() == 4);
    assertThat(column(clients.allRecords("/api/topics/table/records?limit=1"), "/offset"))
        .containsExactly("2999", "2005", "1005", "5");
    assertThat(column(clients.allRecords("/api/topics/table/records?limit=1&offset=6"), "/offset"))
        .containsExactly("1005", "2005", "2999");
  }

  @Test
  void deleted_records_are_not_shown() {
    clients.createTopic("trimmed", 1);
    clients.sendNumbered("trimmed", 1, 5);
    join(
        console
            .admin()
            .deleteRecords(
                Map.of(
                    new org.apache.kafka.common.TopicPartition("trimmed", 0),
                    RecordsToDelete.beforeOffset(3)))
            .all());
    assertThat(values("/api/topics/trimmed/records?offset=0")).containsExactly("v3", "v4");
    assertThat(values("/api/topics/trimmed/records")).containsExactly("v4", "v3");
    assertError(console.get("/api/topics/trimmed/raw?partition=0&offset=2"), 404, "no record");
  }

  @Test
  void after_returns_only_newer_records() {
    clients.createTopic("tail", 2);
    clients.send("tail", "k", "old");
    String head = clients.get("/api/topics/tail/records").get("head").asText();
    assertThat(values("/api/topics/tail/records?after=" + head)).isEmpty();
    clients.send("tail", "k", "new");
    assertThat(values("/api/topics/tail/records?after=" + head)).containsExactly("new");
  }

  @Test
  void internal_topics_are_decoded_and_searched_by_their_fields() {
    clients.commit("billing", "numbers", 2, 4711);
    JsonNode decoded =
        clients
            .get("/api/topics/__consumer_offsets/records?q=4711&in=value")
            .at("/records/0/decoded");
    assertThat(decoded.get("type").asText()).isEqualTo("OffsetCommit");
    assertThat(decoded.at("/key/group").asText()).isEqualTo("billing");
    assertThat(decoded.at("/value/offset").asLong()).isEqualTo(4711);
  }

  @Test
  void a_batch_that_is_corrupted_while_the_broker_runs_is_shown_as_corrupt() throws IOException {
    clients.createTopic("rot", 1);
    List.of("before", "damaged", "after").forEach(value -> clients.send("rot", "k", value));
    Path folder =
        console
            .broker()
            .internals()
            .store()
            .find(new TopicPartition("rot", 0))
            .orElseThrow()
            .directory();
    Segments.corrupt(folder, "damaged");
    for (String order : List.of("oldest", "newest")) {
      assertThat(
              column(clients.allRecords("/api/topics/rot/records?limit=1&order=" + order), "/kind"))
          .containsExactly("record", "corrupt", "record");
    }
    assertError(console.get("/api/topics/rot/raw?partition=0&offset=1"), 409, "CRC");
  }

  @ParameterizedTest
  @CsvSource({
    "limit=0, 400, limit",
    "limit=501, 400, limit",
    "offset=-1, 400, offset",
    "offset=1&time=1, 400, not both",
    "time=2027-02-30, 400, time is invalid",
    "zone=Mars, 400, zone is invalid",
    "order=random, 400, newest",
    "in=nowhere, 400, headers",
    "bytes=99999999, 400, bytes",
    "cursor=1.x, 400, cursor",
    "cursor=1.2.3.4, 400, cursor",
    "after=-5, 400, after",
    "cursor=kunknown, 400, expired",
    "partition=3, 404, no partition 3"
  })
  void a_bad_parameter_gets_a_sentence(String query, int status, String text) {
    assertError(console.get(NUMBERS + "?" + query), status, text);
  }
}
