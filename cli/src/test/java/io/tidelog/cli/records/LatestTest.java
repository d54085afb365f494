package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LatestTest {
  @TempDir Path directory;

  private static ConsumerRecord<byte[], byte[]> record(
      String topic, int partition, long offset, long timestamp, String key, String value) {
    byte[] keyBytes = key == null ? null : key.getBytes(UTF_8);
    byte[] valueBytes = value == null ? null : value.getBytes(UTF_8);
    return new ConsumerRecord<>(
        topic,
        partition,
        offset,
        timestamp,
        TimestampType.CREATE_TIME,
        key == null ? -1 : keyBytes.length,
        value == null ? -1 : valueBytes.length,
        keyBytes,
        valueBytes,
        new RecordHeaders().add("ä", keyBytes).add("null", null),
        Optional.empty());
  }

  private static String text(ConsumerRecord<byte[], byte[]> record) {
    return List.of(
            record.topic(),
            record.partition(),
            record.offset(),
            record.timestamp(),
            new String(record.key(), UTF_8),
            new String(record.value(), UTF_8),
            record.headers().lastHeader("ä").value().length,
            record.headers().lastHeader("null"))
        .toString();
  }

  private static List<String> drain(Latest latest) {
    List<String> texts = new ArrayList<>();
    latest.drain(record -> texts.add(text(record)));
    return texts;
  }

  /** The sizes need no file, one level of files, and two. */
  @ParameterizedTest
  @ValueSource(ints = {10_000_000, 50_000, 4_000})
  void the_result_is_that_of_a_map_in_any_memory(int memoryBytes) {
    Random random = new Random(memoryBytes);
    Map<String, String> expected = new HashMap<>();
    try (Latest latest = new Latest(directory, memoryBytes, 0)) {
      for (int offset = 0; offset < 5_000; offset++) {
        int key = random.nextInt(500);
        String topic = "t" + random.nextInt(2);
        String value = random.nextInt(4) == 0 ? null : "v".repeat(random.nextInt(3));
        var record = record(topic, key % 3, offset, random.nextInt(1000), "k" + key, value);
        latest.add(record);
        expected.compute(topic + "/" + key, (_, _) -> value == null ? null : text(record));
      }

      assertThat(drain(latest)).containsExactlyInAnyOrderElementsOf(expected.values());
    }
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void a_key_that_has_moved_to_another_partition_has_its_newer_record() {
    try (Latest latest = new Latest(directory)) {
      var moved = record("t", 1, 0, 20, "moved", "new");
      latest.add(moved);
      latest.add(record("t", 1, 1, 20, "deleted", null));
      latest.add(record("t", 0, 7, 10, "moved", "old"));
      latest.add(record("t", 0, 8, 10, "deleted", "old"));
      latest.add(record("t", 0, 9, 10, null, "no key"));

      assertThat(drain(latest)).containsExactly(text(moved));
      assertThat(latest.keyless()).isEqualTo(1);
    }
  }

  @Test
  void what_exceeds_the_memory_needs_the_directory() {
    try (Latest latest = new Latest(directory.resolve("missing"), 1_000, 0)) {
      latest.add(record("t", 0, 0, 0, "a", "1"));
      latest.add(record("t", 0, 1, 0, "a", "2"));

      assertThatThrownBy(() -> latest.add(record("t", 0, 2, 0, "b", "1")))
          .hasMessageContaining("TMPDIR");
    }
  }
}
