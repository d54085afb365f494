package io.tidelog.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SendAndReadTest {
  private final EmbeddedTidelog broker =
      EmbeddedTidelog.builder().topic("orders").tieredStorage().start();

  @AfterEach
  void close() {
    broker.close();
  }

  private List<String> values(String topic) {
    return broker.records(topic).stream().map(TopicRecord::valueAsString).toList();
  }

  @Test
  void a_key_goes_to_the_partition_that_the_java_producer_chooses() throws Exception {
    broker.createTopic("keyed", 7);
    try (var producer = Clients.producer(broker, "linger.ms", "0")) {
      for (String key : List.of("", "a", "order-1", "order-2", "order-3", "größe", "注文", "abcd")) {
        int expected = producer.send(new ProducerRecord<>("keyed", key, "v")).get().partition();
        assertThat(broker.send("keyed", key, "v").partition()).as(key).isEqualTo(expected);
      }
    }
    assertThat(broker.send("keyed", "no key").partition()).isZero();
    assertThat(broker.records("keyed")).hasSize(17).map(TopicRecord::partition).isSorted();
    try (Admin admin = Clients.admin(broker)) {
      assertThat(admin.listGroups().all().get()).isEmpty();
    }
  }

  @Test
  void a_record_can_have_its_own_partition_timestamp_and_repeated_headers() {
    broker.createTopic("keyed", 7);
    Instant time = Instant.now().minusSeconds(60).truncatedTo(ChronoUnit.MILLIS);
    int other = (broker.send("keyed", "k", "v").partition() + 1) % 7;

    TopicRecord sent =
        broker
            .newRecord("keyed")
            .key("k")
            .partition(other)
            .timestamp(time)
            .header("h", "1")
            .header("h", "2")
            .send();

    assertThat(broker.records("keyed")).contains(sent);
    assertThat(sent.partition()).isEqualTo(other);
    assertThat(sent.timestamp()).isEqualTo(time);
    assertThat(sent.headerKeys()).containsExactly("h", "h");
    assertThatThrownBy(() -> broker.newRecord("keyed").partition(7).send())
        .hasMessageContaining("has 7 partitions");
  }

  @Test
  void a_wait_with_a_condition_counts_and_returns_only_the_records_that_match() {
    List<String> asked = new ArrayList<>();
    Predicate<TopicRecord> isPaid =
        record -> asked.add(record.keyAsString()) && "paid".equals(record.valueAsString());
    broker.send("orders", "1", "open");
    TopicRecord paid = broker.send("orders", "2", "paid");

    assertThatThrownBy(() -> broker.awaitRecords("orders", 2, isPaid, Duration.ofMillis(50)))
        .hasMessageContainingAll(
            "2 matching records", "2 committed records, with 1 matching", "1=open");
    assertThat(asked).containsExactly("1", "2");
    assertThat(broker.awaitRecords("orders", 1, isPaid)).containsExactly(paid);
  }

  @Test
  void tombstones_empty_values_bytes_and_repeated_headers_stay_as_they_are() throws Exception {
    TopicRecord tombstone = broker.send("orders", "k", null, Map.of("why", "gelöscht"));
    broker.sendBytes("orders", null, new byte[] {0, -1}, Map.of("id", new byte[] {-2}));
    try (var producer = Clients.producer(broker, "compression.type", "lz4")) {
      var record = new ProducerRecord<>("orders", 0, 1234L, "", "");
      record.headers().add("h", null).add("h", "last".getBytes(StandardCharsets.UTF_8));
      producer.send(record).get();
    }

    List<TopicRecord> read = broker.records("orders");

    assertThat(read.get(0)).isEqualTo(tombstone).hasToString("orders-0@0: k=null [why=gelöscht]");
    assertThat(read.get(0).value()).isNull();
    assertThat(read.get(0).timestamp()).isEqualTo(tombstone.timestamp());
    assertThat(read.get(1).key()).isNull();
    assertThat(read.get(1).value()).containsExactly(0, -1);
    assertThat(read.get(1).header("id")).containsExactly(-2);
    assertThat(read.get(2).value()).isEmpty();
    assertThat(read.get(2).timestamp().toEpochMilli()).isEqualTo(1234);
    assertThat(read.get(2).headerKeys()).containsExactly("h", "h");
    assertThat(read.get(2).headers("h").get(0)).isNull();
    assertThat(read.get(2).headerAsString("h")).isEqualTo("last");
    assertThat(read.get(2).header("absent")).isNull();
  }

  @Test
  void only_committed_records_count_and_a_timeout_names_the_others() throws Exception {
    try (var producer = Clients.producer(broker, "transactional.id", "shop")) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("orders", "cancelled")).get();
      producer.abortTransaction();
      broker.send("orders", "line\nbreak");
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("orders", "open")).get();
      broker.send("orders", "behind");

      assertThat(values("orders")).containsExactly("line\nbreak");
      assertThatThrownBy(() -> broker.awaitRecords("orders", 2, Duration.ofMillis(20)))
          .isInstanceOf(AssertionError.class)
          .hasMessageStartingWith("Waited 20 ms for 2 records in topic orders. It has 1 committed")
          .hasMessageContaining(": null=line\\u000abreak\nIt also has 1 aborted record.")
          .hasMessageContaining("hides the records of orders-0 from offset 3 on.");

      var waiting = CompletableFuture.supplyAsync(() -> broker.awaitRecords("orders", 2));
      producer.commitTransaction();
      assertThat(waiting.get())
          .map(TopicRecord::valueAsString)
          .containsExactly("line\nbreak", "open", "behind");
    }
  }

  @Test
  @Tag("long")
  void a_read_right_after_a_commit_waits_for_the_markers_of_that_transaction() throws Exception {
    // Each broker leads one partition, so the coordinator must send one marker to the other.
    try (var cluster = EmbeddedTidelog.builder().nodes(2).topic("orders", 2).start();
        var producer = Clients.producer(cluster, "transactional.id", "shop")) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("orders", 0, "k", "a"));
      producer.send(new ProducerRecord<>("orders", 1, "k", "b"));
      for (int id = 1; id <= 2; id++) {
        cluster.node(id).faults().failNext("WriteTxnMarkers", 8, "NOT_ENOUGH_REPLICAS");
      }
      producer.commitTransaction();

      assertThat(cluster.records("orders"))
          .map(TopicRecord::valueAsString)
          .containsExactly("a", "b");
      assertThat(cluster.faults().fired()).isEqualTo(8);
    }
  }

  @Test
  void compacted_and_deleted_records_are_gone_and_remote_ones_are_read() throws Exception {
    broker.createTopic("table", 1, Map.of("cleanup.policy", "compact", "segment.ms", "1000"));
    broker.createTopic(
        "tiered",
        1,
        Map.of("remote.storage.enable", "true", "segment.ms", "1000", "local.retention.ms", "1"));
    broker.send("table", "a", "old");
    broker.send("table", "a", "new");
    broker.send("table", "b", null);
    broker.send("tiered", "remote");
    try (var producer = Clients.producer(broker, "linger.ms", "60000")) {
      List.of("deleted", "kept").forEach(v -> producer.send(new ProducerRecord<>("orders", v)));
      producer.flush();
    }
    try (Admin admin = Clients.admin(broker)) {
      var first = Map.of(new TopicPartition("orders", 0), RecordsToDelete.beforeOffset(1));
      admin.deleteRecords(first).all().get();
      broker.advanceClock(Duration.ofHours(1));
      assertThat(Clients.offset(admin, "tiered", OffsetSpec.earliestLocal())).isEqualTo(1);
    }
    broker.send("tiered", "local");

    assertThat(values("orders")).containsExactly("kept");
    assertThat(values("tiered")).containsExactly("remote", "local");
    assertThat(values("table")).containsExactly("new", null);
    broker.advanceClock(Duration.ofDays(2));
    assertThat(values("table")).isEqualTo(Clients.read(broker, "table")).startsWith("new");
  }

  @Test
  void a_moved_clock_neither_ends_a_wait_nor_expires_a_new_record() throws Exception {
    broker.send("orders", "expired");
    var waiting = CompletableFuture.supplyAsync(() -> broker.awaitRecords("later", 1));

    broker.advanceClock(Duration.ofDays(30));
    broker.send("orders", "fresh");
    broker.advanceClock(Duration.ofDays(1));

    assertThat(values("orders")).containsExactly("fresh");
    TopicRecord sent = broker.send("later", "creates the topic");
    assertThat(waiting.get()).containsExactly(sent);
  }

  @Test
  void injected_faults_are_left_for_the_clients_and_a_full_disk_is_an_error() {
    broker.faults().failNext("Produce", 1, "NOT_ENOUGH_REPLICAS").dropNext("Fetch", 1);
    broker.send("orders", "a");
    assertThat(values("orders")).containsExactly("a");
    assertThat(broker.faults().pending()).isEqualTo(2);

    broker.faults().fillDisk();
    assertThatIllegalStateException()
        .isThrownBy(() -> broker.send("orders", "b"))
        .withMessageContaining("KAFKA_STORAGE_ERROR");
    broker.faults().clear();
    broker.send("orders", "c");
    assertThat(values("orders")).containsExactly("a", "c");
  }

  @Test
  void a_misspelled_topic_gets_the_names_that_exist() {
    broker.createTopic("payments", 1);
    broker.restart(Map.of("auto.create.topics.enable", "false"));
    String names =
        "The topic ordres does not exist; did you mean orders? The topics are: orders, payments.";

    assertThatThrownBy(() -> broker.awaitRecords("ordres", 1, Duration.ZERO))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining(names);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> broker.records("ordres"))
        .withMessage(names);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> broker.send("ordres", "a"))
        .withMessage(names);
  }

  @Test
  void bad_input_is_rejected_at_once() {
    broker.createTopic("table", 1, Map.of("cleanup.policy", "compact"));
    Map<String, Runnable> calls =
        Map.of(
            "INVALID_RECORD", () -> broker.send("table", "no key"),
            "MESSAGE_TOO_LARGE", () -> broker.send("orders", "x".repeat(2 << 20)),
            "internal topic", () -> broker.send("__consumer_offsets", "a"),
            "is invalid", () -> broker.send("a b", "a"),
            "count 0", () -> broker.awaitRecords("orders", 0),
            "count 100001", () -> broker.awaitRecords("orders", 100_001),
            "member count", () -> broker.awaitAssignment("billing", 0),
            "timeout", () -> broker.awaitCaughtUp("billing", Duration.ofSeconds(-1)));

    calls.forEach((text, call) ->
        assertThatIllegalArgumentException().isThrownBy(call::run).withMessageContaining(text));
    assertThat(values("orders")).isEmpty();
  }

  @Test
  void an_interrupt_ends_a_wait_and_harms_no_log() {
    broker.send("orders", "a");
    broker.restart();

    Thread.currentThread().interrupt();
    assertThatIllegalStateException()
        .isThrownBy(() -> broker.awaitRecords("orders", 2))
        .withMessageStartingWith("Interrupted while waiting for 2 records in topic orders.");

    assertThat(Thread.interrupted()).isTrue();
    broker.send("orders", "b");
    assertThat(values("orders")).containsExactly("a", "b");
  }

  @Test
  void a_stopped_broker_says_so_and_has_its_records_after_a_restart() {
    broker.send("orders", "a");
    broker.crash();
    assertThatIllegalStateException()
        .isThrownBy(() -> broker.records("orders"))
        .withMessageContaining("stopped");

    broker.restart();

    assertThat(broker.send("orders", "b").offset()).isEqualTo(1);
    assertThat(values("orders")).containsExactly("a", "b");
  }

  @Test
  void a_read_stops_at_100000_records() {
    try (var producer = Clients.producer(broker, "batch.size", "500000")) {
      for (int i = 0; i < 100_000; i++) {
        producer.send(new ProducerRecord<>("orders", ""));
      }
    }
    assertThat(broker.records("orders")).hasSize(100_000);

    broker.send("orders", "one more");

    assertThatIllegalStateException()
        .isThrownBy(() -> broker.awaitRecords("orders", 1))
        .withMessageContaining("more than 100,000 records");
  }

  @Test
  @Tag("long")
  void a_read_stops_at_64_mib_after_decompression() {
    broker.createTopic("large", 1, Map.of("compression.type", "zstd"));
    for (int i = 0; i < 68; i++) {
      broker.sendBytes("large", null, new byte[1_000_000]);
    }

    assertThatIllegalStateException()
        .isThrownBy(() -> broker.records("large"))
        .withMessageContaining("more than 64 MiB");
  }
}
