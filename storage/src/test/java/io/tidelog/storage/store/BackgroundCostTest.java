package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.CleanerSettings.Schedule;
import io.tidelog.testkit.DiskCall.Kind;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the bytes that background tasks read from segments, in simulated time. */
class BackgroundCostTest {
  private static final Path DATA = Path.of("/data");
  private static final int KIB = 1024;
  private static final Map<String, String> COMPACT =
      Map.of("cleanup.policy", "compact", "segment.bytes", "16384");

  private long readBytes;

  private Lab lab(double bytesPerSecond) throws IOException {
    WatchedDisk disk = new WatchedDisk(new SimDisk(1));
    disk.createDirectories(DATA);
    disk.watch((call, bytes) -> {
      if (call.kind() == Kind.READ && call.path().toString().endsWith(".log")) {
        readBytes += bytes;
      }
    });
    CleanerSettings cleaner =
        new CleanerSettings(Schedule.ON_REQUEST, 1, 1 << 20, 0.9, 8192, bytesPerSecond, 1000);
    return Lab.open(disk, DATA, new SimClock(), COMPACT, cleaner);
  }

  private static void fill(PartitionLog log, int batches, int valueBytes) throws IOException {
    for (int i = 0; i < batches; i++) {
      Lab.append(log, SimClock.START_MS, "key:" + "v".repeat(valueBytes));
    }
    log.rollIfNotEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {200, 2000})
  void compaction_reads_at_its_rate_whatever_the_size_of_the_log(int batches) throws IOException {
    try (Lab lab = lab(16 * KIB)) {
      fill(lab.orders(), batches, KIB);

      lab.compact();
      lab.scheduler.advanceMs(5_000);

      assertThat(readBytes).isBetween(4L * 16 * KIB, 7L * 16 * KIB);
    }
  }

  @Test
  void a_pass_reads_dirty_segments_once_for_the_keys_and_once_for_the_copy() throws IOException {
    try (Lab lab = lab(Double.MAX_VALUE)) {
      fill(lab.orders(), 200, KIB);
      long dirtyBytes = lab.orders().sizeBytes();

      lab.compact();

      assertThat(readBytes).isBetween(2 * dirtyBytes, 2 * dirtyBytes + 16 * KIB);
    }
  }

  @Test
  void small_logs_share_the_rate_of_compaction() throws IOException {
    try (Lab lab = lab(16 * KIB)) {
      for (int i = 0; i < 30; i++) {
        TopicPartition partition = new TopicPartition("small", i);
        fill(lab.store.create(partition, new TopicId(1, 2), LogSettings.of(COMPACT)), 8, KIB);
        lab.store.compactor().compact(partition);
      }

      lab.scheduler.advanceMs(10_000);

      assertThat(readBytes).isBetween(8L * 16 * KIB, 11L * 16 * KIB);
    }
  }

  @Test
  void the_scrub_keeps_its_rate_with_batches_that_exceed_it() throws IOException {
    try (Lab lab = lab(Double.MAX_VALUE)) {
      fill(lab.orders(), 40, 10 * KIB);

      lab.store.scrub(KIB);
      lab.scheduler.advanceMs(Scrub.FIRST_PASS_MS + 30_000);

      assertThat(readBytes).isBetween(20L * KIB, 45L * KIB);
    }
  }
}
