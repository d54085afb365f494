package io.tidelog.console.bytes;

import static io.tidelog.console.bytes.Logs.OFFSETS_PER_SEGMENT;
import static io.tidelog.console.bytes.Logs.START_MS;
import static io.tidelog.console.bytes.Logs.api;
import static io.tidelog.console.bytes.Logs.bytes;
import static io.tidelog.console.bytes.Logs.column;
import static io.tidelog.console.bytes.Logs.ok;
import static io.tidelog.console.bytes.Logs.record;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.console.bytes.InspectedSegment.Folder;
import io.tidelog.console.bytes.Verification.State;
import io.tidelog.console.testing.ApiClient;
import io.tidelog.console.testing.Response;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.disk.NioDisk;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.testkit.Sample;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the API says about the log of a running broker agrees with that log. */
class LiveLogTest {
  private static TestConsole console;
  private static PartitionLog orders;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    console = TestConsole.secured(directory, Map.of("log.cleaner.backoff.ms", "20"));
    orders = Logs.filled(console, "orders", 3);
  }

  @AfterAll
  static void stop() throws IOException {
    console.close();
  }

  private static JsonNode get(String topic, String resource) {
    return ok(console.get(api(topic, resource)));
  }

  @Test
  void the_overview_says_when_each_segment_goes() {
    JsonNode log = get("orders", "log");

    assertThat(log.at("/offsets/logEnd").asLong()).isEqualTo(3 * OFFSETS_PER_SEGMENT);
    assertThat(column(log.get("timeline"), "baseOffset")).containsExactly("0", "300", "600");
    assertThat(column(log.get("timeline"), "state")).containsExactly("CLOSED", "CLOSED", "ACTIVE");
    JsonNode first = log.at("/segments/rows/0");
    long newestMs = START_MS + 10 * (OFFSETS_PER_SEGMENT - 1);
    assertThat(first.get("deletedAtMs").asLong())
        .isEqualTo(newestMs + orders.settings().retentionMs() + 1);
    assertThat(first.get("why").asText()).startsWith("Kept: its newest record has timestamp");
    assertThat(column(first.get("files"), "name")).contains("00000000000000000000.timeindex");
  }

  @Test
  void an_offset_leads_to_the_batch_that_a_fetch_returns() throws IOException {
    for (long offset : new long[] {0, 1, 151, 299, 300, 777, 899}) {
      LogSlice slice = orders.read(offset, 1, ReadUpTo.HIGH_WATERMARK);
      ByteBuffer fetched = ByteBuffer.allocate(slice.sizeBytes());
      slice.read(fetched, 0);
      slice.release();

      JsonNode view = get("orders", "batch?offset=" + offset).get("view");

      assertThat(bytes(view.get("stored"))).isEqualTo(fetched.array());
      assertThat(view.at("/stored/fields"))
          .filteredOn(field -> field.get("at").equals(view.get("focus")))
          .extracting(field -> field.get("record").asLong())
          .containsExactly(offset % Logs.RECORDS_PER_BATCH);
    }
  }

  /** The index of the active segment is still in the broker's memory. */
  @Test
  void a_lookup_shows_a_binary_search_and_a_short_scan() {
    JsonNode trace = get("orders", "lookup?offset=777");

    JsonNode search = trace.get("offsetIndex");
    assertThat(trace.at("/segment/baseOffset").asText()).isEqualTo("600");
    assertThat(search.get("entries").asInt()).isGreaterThan(15);
    assertThat(search.get("probes").size()).isBetween(4, 7);
    assertThat(search.get("probes"))
        .filteredOn(probe -> probe.get("entry").equals(search.get("entry")))
        .extracting(probe -> probe.get("value").asInt())
        .containsExactly(trace.at("/scan/from").asInt());
    assertThat(trace.at("/scan/count").asInt()).isBetween(1, 7);
    assertThat(trace.at("/batch/baseOffset").asText()).isEqualTo("777");
  }

  @Test
  void a_time_leads_to_the_offset_that_the_broker_finds() throws IOException {
    for (long afterMs : new long[] {-5, 0, 1, 2985, 2990, 2991, 7777, 8990, 8991}) {
      long expected = orders.offsetAtTime(START_MS + afterMs, ReadUpTo.HIGH_WATERMARK).offset();

      JsonNode trace = get("orders", "lookup?time=" + (START_MS + afterMs));

      assertThat(trace.get("offset").asLong(-1)).as("after %d ms", afterMs).isEqualTo(expected);
    }
  }

  @Test
  void pages_cover_a_segment_in_both_directions() {
    List<String> all =
        column(get("orders", "batches?segment=300&limit=500").get("batches"), "position");
    List<String> forwards = new ArrayList<>();
    List<String> backwards = new ArrayList<>();
    int position = 0;
    int before = Integer.MAX_VALUE;
    for (int page = 0; page < 3; page++) {
      JsonNode next = get("orders", "batches?segment=300&limit=37&position=" + position);
      forwards.addAll(column(next.get("batches"), "position"));
      position = next.get("to").asInt();
      JsonNode previous = get("orders", "batches?segment=300&limit=37&before=" + before);
      backwards.addAll(0, column(previous.get("batches"), "position"));
      before = previous.get("from").asInt();
    }
    assertThat(all).hasSize(Logs.BATCHES_PER_SEGMENT).isEqualTo(forwards).isEqualTo(backwards);
  }

  @Test
  void deleted_records_stay_deleted() throws Exception {
    Logs.filled(console, "trimmed", 1).advanceStart(150);

    assertThat(get("trimmed", "lookup?offset=3").get("outcome").asText()).isEqualTo("OUT_OF_RANGE");
    assertThat(console.get(api("trimmed", "batch?segment=0&position=0")).status()).isEqualTo(404);
    assertThat(get("trimmed", "batches?segment=0").at("/batches/0/deleted").asBoolean()).isTrue();
  }

  @Test
  void an_open_transaction_holds_the_last_stable_offset() throws Exception {
    Logs.appendBatches(Logs.create(console, "payments", Map.of()), 1);
    Map<String, Object> properties = console.clientProperties();
    properties.put("transactional.id", "payments");
    try (KafkaProducer<String, String> producer = TestClients.producer(properties)) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("payments", "value")).get();

      JsonNode log = get("payments", "log");
      assertThat(log.at("/offsets/lastStable").asText()).isEqualTo("3");
      assertThat(log.at("/offsets/highWatermark").asText()).isEqualTo("4");
      assertThat(column(log.get("transactions"), "firstOffset")).containsExactly("3");

      producer.abortTransaction();
    }
    await()
        .pollDelay(Duration.ZERO)
        .until(() -> get("payments", "log").get("transactions").isEmpty());
    assertThat(column(get("payments", "batch?offset=4").at("/view/stored/fields"), "note"))
        .contains("control record: ABORT");
  }

  @Test
  void decompression_stops_at_its_limit() throws Exception {
    PartitionLog log = Logs.create(console, "large", Map.of());
    String value = "0".repeat(BatchContents.MAX_BYTES + 1);
    Logs.append(log, MemoryRecords.withRecords(Compression.zstd().build(), record(1, "k", value)));

    JsonNode view = get("large", "batch?offset=0").get("view");

    assertThat(view.at("/decompressed/size").asInt()).isLessThan(BatchContents.MAX_BYTES);
    assertThat(column(view.get("checks"), "result"))
        .containsExactly("PASSED", "PASSED", "PASSED", "SKIPPED");
  }

  @Test
  void a_corrupt_batch_is_shown_with_its_bytes_and_found_by_verify() throws Exception {
    PartitionLog log = Logs.filled(console, "rotten", 2);
    JsonNode inside = get("rotten", "batch?offset=150");
    int position = inside.at("/batch/position").asInt();
    int last = get("rotten", "batch?offset=599").at("/batch/position").asInt();
    Logs.flip(log.directory(), 0, position + 80);
    Logs.flip(log.directory(), 300, last + 80);

    JsonNode opened = get("rotten", "batch?offset=151");
    byte[] expected = bytes(inside.at("/view/stored"));
    expected[80] ^= 1;
    assertThat(opened.at("/batch/kind").asText()).isEqualTo("CORRUPT");
    assertThat(bytes(opened.at("/view/stored"))).isEqualTo(expected);
    assertThat(opened.at("/view/checks/2/result").asText()).isEqualTo("FAILED");
    assertThat(get("rotten", "lookup?offset=153").get("outcome").asText()).isEqualTo("FOUND");

    JsonNode findings = Logs.verify(console, "rotten").get("findings");
    assertThat(column(findings, "code")).containsExactly("batch-damaged", "batch-damaged");
    assertThat(column(findings, "position")).containsExactly("" + position, "" + last);
  }

  @Test
  void verify_finds_nothing_in_a_snapshot_that_is_being_written() throws Exception {
    PartitionLog log = Logs.filled(console, "rolling", 1);
    Files.createFile(log.directory().resolve("%020d.snapshot".formatted(log.view().end())));

    assertThat(Logs.verify(console, "rolling").get("findings")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"delete", "compact"})
  void verify_finds_nothing_in_a_log_that_is_being_written(String policy) throws Exception {
    String topic = "busy-" + policy;
    PartitionLog log =
        Logs.create(
            console, topic, Map.of("cleanup.policy", policy, "min.cleanable.dirty.ratio", "0.01"));
    Logs.appendBatches(log, 1);
    AtomicBoolean isDone = new AtomicBoolean();
    Semaphore rounds = new Semaphore(0);
    FutureTask<Void> writer =
        new FutureTask<>(() -> {
          for (rounds.acquire(); !isDone.get(); rounds.acquire()) {
            Logs.appendBatches(log, 60);
            log.rollIfNotEmpty();
            if (policy.equals("delete")) {
              log.advanceStart(Math.max(0, log.view().end() - 500));
              log.dropSegmentsBelow(log.view().start());
            }
          }
          return null;
        });
    new Thread(writer).start();
    try {
      for (int run = 0; run < (Sample.isLongRun() ? 150 : 8); run++) {
        rounds.release(3);
        JsonNode status = Logs.verify(console, topic);
        assertThat(status.get("state").asText()).as(status.toString()).isEqualTo("DONE");
        assertThat(status.get("findings")).isEmpty();
        assertThat(get(topic, "log").get("compaction").isNull()).isEqualTo(policy.equals("delete"));
      }
    } finally {
      isDone.set(true);
      rounds.release();
      writer.get();
    }
  }

  @Test
  void one_verification_runs_at_a_time_and_can_be_cancelled() throws Exception {
    List<Runnable> started = new ArrayList<>();
    InspectedLog log = inspected(orders);
    InspectedLog other = inspected(Logs.create(console, "other", Map.of()));
    Verifications.Key key = new Verifications.Key(log.partition(), null);
    try (Verifications verifications = new Verifications(started::add)) {
      verifications.start(log);
      verifications.start(log);
      assertThatThrownBy(() -> verifications.start(other)).hasMessageContaining("Another");
      assertThat(started).hasSize(1);

      verifications.cancel(key);
      started.get(0).run();

      assertThat(verifications.start(other).state()).isEqualTo(State.RUNNING);
      assertThat(verifications.status(key).state()).isEqualTo(State.CANCELLED);
      assertThat(verifications.status(key).doneBytes()).isLessThan(orders.sizeBytes());
    }
  }

  private static InspectedLog inspected(PartitionLog log) {
    return InspectedLog.ofLive(
        log, new Folder(new NioDisk(), log.directory(), null, new InspectedSegment.Cache()));
  }

  @Test
  void without_read_a_user_sees_only_the_overview() throws Exception {
    AclBinding describe =
        new AclBinding(
            new ResourcePattern(ResourceType.TOPIC, "orders", PatternType.LITERAL),
            new AccessControlEntry(
                "User:alice", "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW));
    console.admin().createAcls(List.of(describe)).all().get();
    ApiClient alice = console.as("alice", "alice-secret");
    await().pollDelay(Duration.ZERO).until(() -> alice.get(api("orders", "log")).status() == 200);

    assertThat(alice.get(api("orders", "log")).json().at("/segments/rows/0/why").isNull()).isTrue();
    for (String resource :
        List.of("batches?segment=0", "batch?offset=0", "lookup?offset=0", "verify")) {
      assertThat(alice.get(api("orders", resource)).status()).as(resource).isEqualTo(403);
    }
    assertThat(alice.send("POST", api("orders", "verify"), "{}").status()).isEqualTo(403);
    assertThat(console.as("bob", "bob-secret").get(api("orders", "log")).status()).isEqualTo(403);
  }

  @ParameterizedTest
  @CsvSource({
    "batch, 400",
    "batch?offset=1&segment=0, 400",
    "batch?offset=-1, 400",
    "batch?segment=../0, 400",
    "batch?offset=900, 404",
    "batch?segment=1, 404",
    "batch?segment=0&position=99999999, 404",
    "batches, 400",
    "batches?segment=0&limit=501, 400",
    "batches?segment=0&position=1&before=2, 400",
    "lookup, 400",
    "lookup?time=noon, 400",
  })
  void a_bad_request_gets_a_sentence(String resource, int status) {
    Response response = console.get(api("orders", resource));

    assertThat(response.status()).isEqualTo(status);
    assertThat(response.json().get("error").asText()).endsWith(".");
  }
}
