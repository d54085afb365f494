package io.tidelog.storage.store;

import static io.tidelog.testkit.SimClock.START_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.record.Compression;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.SegmentFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What {@code docs/reference/damage.md} says of Kafka under Limits, checked with Kafka's log. */
class KafkaHasTheSameLimitsTest {
  private static final int BATCH_BYTES = batch().remaining();

  /** Three batches of one record in each segment. */
  private static final Map<String, String> CONFIG =
      Map.of("segment.bytes", String.valueOf(3 * BATCH_BYTES), "cleanup.policy", "compact");

  private Path folder;

  private static ByteBuffer batch() {
    return Lab.batch(Compression.NONE, START_MS, "k:v");
  }

  @BeforeEach
  void writeTwoSegments(@TempDir Path directory) throws IOException {
    folder = directory.resolve(Lab.ORDERS.folderName());
    try (KafkaLog log = open(true)) {
      for (int i = 0; i < 6; i++) {
        log.append(batch(), 1);
      }
    }
  }

  private KafkaLog open(boolean isClean) throws IOException {
    return isClean
        ? KafkaLog.openClean(folder, Lab.ORDERS_ID, CONFIG)
        : KafkaLog.openUnclean(folder, Lab.ORDERS_ID, CONFIG);
  }

  private Path segment(long base) {
    return SegmentFiles.path(folder, base, SegmentFiles.LOG);
  }

  private void change(long base, Consumer<ByteBuffer> change) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(segment(base)));
    change.accept(bytes);
    Files.write(segment(base), Arrays.copyOf(bytes.array(), bytes.limit()));
  }

  private List<Long> served(boolean isClean) throws IOException {
    try (KafkaLog log = open(isClean)) {
      return log.entries().stream().map(Lab.Entry::offset).toList();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void it_skips_the_gap_after_a_shortened_segment(boolean isClean) throws IOException {
    change(0, bytes -> bytes.limit(BATCH_BYTES));

    assertThat(served(isClean)).containsExactly(0L, 3L, 4L, 5L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void it_serves_a_wrong_base_offset(boolean isClean) throws IOException {
    change(3, bytes -> bytes.putLong(2 * BATCH_BYTES, 7));

    assertThat(served(isClean)).containsExactly(0L, 1L, 2L, 3L, 4L, 7L);
  }

  @Test
  void its_recovery_learns_a_wrong_leader_epoch() throws IOException {
    change(3, bytes -> bytes.putInt(2 * BATCH_BYTES + RecordBatch.PARTITION_LEADER_EPOCH_AT, 257));

    try (KafkaLog log = open(false)) {
      assertThat(log.unified().latestEpoch()).contains(257);
    }
  }

  @Test
  void its_recovery_deletes_everything_from_a_corrupt_batch_on() throws IOException {
    change(0, bytes -> bytes.put(2 * BATCH_BYTES - 2, (byte) 'x'));

    try (KafkaLog log = open(false)) {
      assertThat(log.end()).isEqualTo(1);
      assertThat(segment(3)).doesNotExist();
    }
  }

  @Test
  void it_restarts_a_log_without_files_at_its_log_start_offset() throws IOException {
    Files.move(folder, folder.resolveSibling("gone"));

    try (KafkaLog log = open(false)) {
      assertThat(log.end()).isZero();
    }
  }

  @Test
  void it_appends_to_a_deleted_segment_and_loses_the_records_at_startup() throws IOException {
    change(3, bytes -> bytes.limit(BATCH_BYTES));
    try (KafkaLog log = open(false)) {
      Files.delete(segment(3));
      log.append(batch(), 1);
      assertThat(log.entries()).hasSize(5);
    }

    assertThat(served(true)).containsExactly(0L, 1L, 2L);
  }
}
