package io.tidelog.console.bytes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.console.testing.Response;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Logs for the tests of this package. Kafka's classes build every batch. */
final class Logs {
  static final int RECORDS_PER_BATCH = 3;
  static final int BATCHES_PER_SEGMENT = 100;
  static final int OFFSETS_PER_SEGMENT = RECORDS_PER_BATCH * BATCHES_PER_SEGMENT;

  /** Offset N of a filled log has this timestamp plus 10 N. */
  static final long START_MS = System.currentTimeMillis() - 3_600_000;

  private Logs() {}

  static PartitionLog create(TestConsole console, String topic, Map<String, String> configs)
      throws Exception {
    NewTopic wanted = new NewTopic(topic, 1, (short) 1).configs(configs);
    console.admin().createTopics(List.of(wanted)).all().get();
    return await()
        .pollDelay(Duration.ZERO)
        .until(
            () -> console.broker().internals().store().find(new TopicPartition(topic, 0)),
            Optional::isPresent)
        .orElseThrow();
  }

  /**
   * A topic with full segments, the last of which is active, and about 25 index entries in each.
   */
  static PartitionLog filled(TestConsole console, String topic, int segments) throws Exception {
    PartitionLog log = create(console, topic, Map.of("index.interval.bytes", "700"));
    for (int i = 0; i < segments; i++) {
      log.rollIfNotEmpty();
      appendBatches(log, BATCHES_PER_SEGMENT);
    }
    return log;
  }

  static void appendBatches(PartitionLog log, int batches) throws IOException {
    for (int batch = 0; batch < batches; batch++) {
      SimpleRecord[] records = new SimpleRecord[RECORDS_PER_BATCH];
      for (int i = 0; i < records.length; i++) {
        long offset = log.view().end() + i;
        records[i] = record(START_MS + 10 * offset, "order-" + offset % 50, "value of " + offset);
      }
      append(log, MemoryRecords.withRecords(Compression.NONE, records));
    }
  }

  static void append(PartitionLog log, MemoryRecords batch) throws IOException {
    log.append(batch.buffer(), 0, AppendSource.CLIENT);
  }

  static SimpleRecord record(long timestampMs, String key, String value) {
    return new SimpleRecord(timestampMs, utf8(key), utf8(value));
  }

  static byte[] utf8(String text) {
    return text == null ? null : text.getBytes(UTF_8);
  }

  static byte[] bytes(MemoryRecords records) {
    ByteBuffer buffer = records.buffer();
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(bytes);
    return bytes;
  }

  static byte[] bytes(JsonNode window) {
    return HexFormat.of().parseHex(window.get("hex").asText());
  }

  static void flip(Path directory, long baseOffset, long position) throws IOException {
    Path path = SegmentFiles.path(directory, baseOffset, SegmentFiles.LOG);
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      file.seek(position);
      int value = file.read();
      file.seek(position);
      file.write(value ^ 1);
    }
  }

  static String api(String topic, String resource) {
    return "/api/topics/" + topic + "/partitions/0/" + resource;
  }

  static JsonNode ok(Response response) {
    assertThat(response.status()).as(response.text()).isEqualTo(200);
    return response.json();
  }

  /** One field of each element of an array. */
  static List<String> column(JsonNode rows, String name) {
    List<String> values = new ArrayList<>();
    rows.forEach(row -> values.add(row.get(name).asText()));
    return values;
  }

  /** Runs verify to its end. */
  static JsonNode verify(TestConsole console, String topic) {
    ok(console.send("POST", api(topic, "verify"), "{}"));
    return await()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> ok(console.get(api(topic, "verify"))),
            status -> !status.get("state").asText().equals("RUNNING"));
  }
}
