package io.tidelog.console.pages;

import static io.tidelog.console.pages.Clients.T0;
import static io.tidelog.console.pages.Clients.assertError;
import static io.tidelog.console.pages.Clients.column;
import static io.tidelog.console.pages.Clients.join;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.testkit.TestDurability;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The API on a data directory without a broker. */
class DirectoryPagesTest {
  private static final List<String> QUERIES =
      List.of(
          "/api/topics?internal",
          "/api/topics/orders/partitions",
          "/api/topics/orders/configs",
          "/api/topics/orders/records?limit=20",
          "/api/topics/orders/records?limit=5&offset=333",
          "/api/topics/orders/records?limit=5&order=oldest",
          "/api/topics/orders/records?limit=5&time=" + (T0 + 1234),
          "/api/topics/orders/records?limit=5&order=newest&time=" + (T0 + 777),
          "/api/topics/orders/records?q=v123",
          "/api/topics/pay/records",
          "/api/topics/pay/partitions",
          "/api/groups",
          "/api/group?id=billing",
          "/api/group?id=classic",
          "/api/transactions",
          "/api/transactions/open");

  @TempDir Path directory;

  @Test
  void a_directory_shows_what_its_broker_showed_and_no_byte_changes() throws IOException {
    Map<String, JsonNode> live;
    KafkaProducer<String, String> transactional;
    org.apache.kafka.clients.consumer.KafkaConsumer<String, String> member;
    try (TestConsole console =
        TestConsole.start(directory, Map.of(TestDurability.NAME, TestDurability.UNSET))) {
      Clients clients = new Clients(console);
      clients.createTopic(
          "orders", 2, Map.of("internal.segment.bytes", "8000", "index.interval.bytes", "500"));
      clients.createTopic("pay", 1);
      try (var producer = clients.producer(Map.of("batch.size", 300))) {
        var sent =
            IntStream.range(0, 2000)
                .mapToObj(n ->
                    producer.send(new ProducerRecord<>("orders", n % 2, T0 + n, "k" + n, "v" + n)))
                .toList();
        sent.forEach(Clients::join);
      }
      join(
          console
              .admin()
              .deleteRecords(
                  Map.of(
                      new org.apache.kafka.common.TopicPartition("orders", 0),
                      RecordsToDelete.beforeOffset(7)))
              .all());
      clients.commit("billing", "orders", 1, 5);
      member = clients.member("classic", "classic", "reader", "orders");
      transactional = clients.sendTransactions("pay", "payments");
      // This commit stays pending, so it must not count.
      transactional.sendOffsetsToTransaction(
          Map.of(
              new org.apache.kafka.common.TopicPartition("orders", 1),
              new org.apache.kafka.clients.consumer.OffsetAndMetadata(99)),
          member.groupMetadata());
      live = responses(clients);
    }
    transactional.close(Duration.ZERO);
    member.close(org.apache.kafka.clients.consumer.CloseOptions.timeout(Duration.ZERO));
    assertThat(live.get("/api/topics/orders/partitions").at("/partitions/0/segments").asInt())
        .isGreaterThan(2);

    Map<Path, String> before = contents();
    try (TestConsole console = TestConsole.onDirectory(directory)) {
      responses(new Clients(console))
          .forEach((query, response) -> assertThat(response).as(query).isEqualTo(live.get(query)));
      assertError(console.get("/api/topics/__cluster_metadata/records"), 404, "does not exist");
      assertThat(console.send("DELETE", "/api/topics/orders", null).status()).isBetween(400, 499);
    }
    assertThat(contents()).isEqualTo(before);

    Files.delete(directory.resolve("pay-0/00000000000000000000.txnindex"));
    try (TestConsole console = TestConsole.onDirectory(directory)) {
      String query = "/api/topics/pay/records";
      assertThat(responses(new Clients(console)).get(query))
          .as("without the transaction index")
          .isEqualTo(live.get(query));
      assertThat(live.get(query).toString()).contains("\"aborted\"");
    }
  }

  private static Map<String, JsonNode> responses(Clients clients) {
    Map<String, JsonNode> responses = new TreeMap<>();
    for (String query : QUERIES) {
      responses.put(
          query,
          ((com.fasterxml.jackson.databind.node.ObjectNode) clients.get(query)).without("now"));
    }
    return responses;
  }

  private Map<Path, String> contents() throws IOException {
    Map<Path, String> contents = new TreeMap<>();
    try (Stream<Path> paths = Files.walk(directory)) {
      for (Path path : paths.toList()) {
        int hash =
            Files.isDirectory(path) ? 0 : ByteBuffer.wrap(Files.readAllBytes(path)).hashCode();
        contents.put(path, Files.getLastModifiedTime(path) + " " + hash);
      }
    }
    return contents;
  }

  @ParameterizedTest
  @CsvSource({
    "delete, 1, record corrupt record record",
    "compact, 0, corrupt record record record"
  })
  void a_missing_segment_is_an_entry_among_the_valid_records(
      String policy, int missing, String kinds) throws IOException {
    try (TestConsole console = TestConsole.start(directory, Map.of())) {
      Clients clients = new Clients(console);
      clients.createTopic(
          "orders", 1, Map.of("internal.segment.bytes", "1500", "cleanup.policy", policy));
      try (var producer = clients.producer(Map.of())) {
        for (int i = 0; i < 4; i++) {
          join(producer.send(new ProducerRecord<>("orders", "k" + i, "x".repeat(1000))));
        }
      }
    }
    Files.delete(directory.resolve("orders-0/%020d.log".formatted(missing)));

    try (TestConsole console = TestConsole.onDirectory(directory)) {
      Clients clients = new Clients(console);
      assertThat(column(clients.allRecords("/api/topics/orders/records?order=oldest"), "/kind"))
          .containsExactly(kinds.split(" "));
      assertThat(column(clients.allRecords("/api/topics/orders/records?limit=1"), "/offset"))
          .containsExactly("3", "2", "1", "0");
    }
  }

  @ParameterizedTest
  @CsvSource({"missing, 1", "missing, 3", "corrupt, 1"})
  void a_search_by_time_meets_an_unreadable_range_in_both_orders(String damage, int offset)
      throws IOException {
    Path segment = directory.resolve("orders-0/%020d.log".formatted(offset));
    try (TestConsole console = TestConsole.start(directory, Map.of())) {
      Clients clients = new Clients(console);
      clients.createTopic(
          "orders", 1, Map.of("internal.segment.bytes", "1500", "retention.ms", "-1"));
      try (var producer = clients.producer(Map.of())) {
        for (int i = 0; i < 4; i++) {
          join(producer.send(new ProducerRecord<>("orders", 0, T0 + i, "k", "x".repeat(1000))));
        }
      }
    }
    if (damage.equals("missing")) {
      Files.delete(segment);
    } else {
      Files.write(segment, new byte[(int) Files.size(segment)]);
    }

    try (TestConsole console = TestConsole.onDirectory(directory)) {
      assertSearchesBeginWithCorrupt(console, offset);
    }
    try (TestConsole console = TestConsole.start(directory, Map.of())) {
      assertSearchesBeginWithCorrupt(console, offset);
    }
  }

  private static void assertSearchesBeginWithCorrupt(TestConsole console, int offset) {
    for (String order : List.of("oldest", "newest")) {
      String query = "/api/topics/orders/records?order=%s&time=%d".formatted(order, T0 + offset);
      List<JsonNode> records = new Clients(console).allRecords(query);
      assertThat(column(records, "/kind")).as(order).startsWith("corrupt");
      assertThat(column(records, "/offset")).as(order).startsWith("" + offset);
    }
  }

  @Test
  void corrupt_and_oversized_batches_are_entries_between_the_valid_records() throws IOException {
    Path rot = directory.resolve("rot-0");
    Segments.write(rot, 0, "first", "middle", "third", "last");
    Segments.corrupt(rot, "middle");
    Segments.corrupt(rot, "last");
    Segments.append(
        directory.resolve("bomb-0"),
        0,
        0,
        org.apache.kafka.common.compress.Compression.zstd().build(),
        new byte[17 << 20]);
    try (TestConsole console = TestConsole.onDirectory(directory)) {
      Clients clients = new Clients(console);
      List<JsonNode> records = clients.allRecords("/api/topics/rot/records?order=oldest&limit=1");
      assertThat(column(records, "/kind"))
          .containsExactly("record", "corrupt", "record", "corrupt");
      assertThat(records.get(1).get("position").asInt()).isEqualTo(73);
      assertThat(column(clients.allRecords("/api/topics/rot/records?limit=1"), "/offset"))
          .containsExactly("3", "2", "1", "0");
      assertThat(column(clients.allRecords("/api/topics/rot/records?q=third"), "/offset"))
          .containsExactly("3", "2", "1");
      assertThat(column(clients.allRecords("/api/topics/bomb/records?q=x"), "/kind"))
          .containsExactly("unsupported");
      assertThat(clients.get("/api/overview").get("warnings").toString())
          .contains("no metadata log");
      assertError(console.get("/api/topics/rot/configs"), 404, "metadata log");
    }
  }

  @Test
  void a_corrupt_batch_inside_a_committed_transaction_hides_none_of_its_records()
      throws IOException {
    Segments.writeCommittedAround(directory.resolve("flipped-0"), "middle");
    Segments.corrupt(directory.resolve("flipped-0"), "middle");
    Segments.writeCommittedAround(directory.resolve("zeroed-0"), "middle");
    Path zeroed = directory.resolve("zeroed-0/00000000000000000000.log");
    Files.write(zeroed, ByteBuffer.wrap(Files.readAllBytes(zeroed)).put(72, new byte[74]).array());
    Files.writeString(
        directory.resolve("recovery-point-offset-checkpoint"), "0\n2\nflipped 0 3\nzeroed 0 3\n");
    try (TestConsole console = TestConsole.onDirectory(directory)) {
      Clients clients = new Clients(console);
      String query = "/api/topics/%s/records?order=oldest&committed=true";
      List<JsonNode> unsure = clients.allRecords(query.formatted("zeroed"));
      assertThat(column(unsure, "/kind")).containsExactly("record", "corrupt");
      assertThat(unsure.get(0).toString()).contains("\"unknown\"");
      assertThat(clients.allRecords(query.formatted("flipped")).get(0).toString())
          .contains("\"committed\"");
    }
  }

  @Test
  void offsets_above_2_to_the_53_stay_exact_in_records_and_in_a_long_cursor() throws IOException {
    long base = (1L << 62) + 1;
    for (int partition = 0; partition < 60; partition++) {
      Segments.write(directory.resolve("wide-" + partition), base, "a", "b");
    }
    try (TestConsole console = TestConsole.onDirectory(directory)) {
      Clients clients = new Clients(console);
      assertThat(clients.get("/api/topics/wide/records").get("cursor").asText())
          .hasSizeLessThan(100);
      List<JsonNode> records = clients.allRecords("/api/topics/wide/records?limit=50");
      assertThat(records).hasSize(120).doesNotHaveDuplicates();
      assertThat(records.get(0).get("offset").textValue()).isEqualTo("4611686018427387906");
    }
  }
}
