package io.tidelog.storage.recovery;

import static io.tidelog.testkit.SimClock.START_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.checkpoint.FsyncTopics;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.ManualScheduler;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A single node crashes, and its log ends below the checkpointed high watermark. That is a loss of
 * synced records if it ran with fsync, and otherwise an ordinary power cut.
 */
class LastRunIsJudgedByItsMarkerTest {
  private static final Path DATA = Path.of("/data");
  private static final Path MARKER = DATA.resolve(FsyncTopics.FILE_NAME);

  private final List<String> events = new ArrayList<>();
  private SimDisk disk = new SimDisk(1);

  private static Map<String, String> with(String durability) {
    return Map.of("tidelog.durability", durability);
  }

  private Lab run(String durability) throws IOException {
    Lab lab = Lab.open(disk, DATA, with(durability));
    appendAndCheckpoint(lab);
    return lab;
  }

  private static void appendAndCheckpoint(Lab lab) throws IOException {
    Lab.append(lab.orders(), START_MS, "a");
    Lab.append(lab.orders(), START_MS, "b");
    lab.orders().syncs().syncAndCommit();
    lab.scheduler.advanceMs(60_000);
  }

  private void crashAndKeepOneRecord() throws IOException {
    disk = disk.kill(1);
    long highWatermark =
        new OffsetCheckpoint(disk, DATA, Kind.HIGH_WATERMARK).read().get(Lab.ORDERS);
    try (var file = disk.open(SegmentFiles.path(DATA.resolve("orders-0"), 0, SegmentFiles.LOG))) {
      file.truncate(file.sizeBytes() / highWatermark);
    }
    new OffsetCheckpoint(disk, DATA, Kind.RECOVERY_POINT).write(Map.of(Lab.ORDERS, 0L));
  }

  /** The offset from which the next run reports a loss. */
  private OptionalLong verdict(String durability, boolean hasBackup) throws IOException {
    SimClock clock = new SimClock();
    LogSettings settings = LogSettings.of(with(durability));
    try (LogStore store =
        LogStore.open(
            List.of(DATA),
            StoreSettings.of(_ -> settings, 3_000, 300_000, 60_000, 1)
                .withCopies((_, _) -> hasBackup),
            new Surroundings(
                disk,
                clock,
                new SplittableRandom(7),
                new ManualScheduler(clock),
                (_, sentence) -> events.add(sentence)))) {
      PartitionLog log = store.find(Lab.ORDERS).orElseThrow();
      assertThat(log.view().end()).isEqualTo(1);
      return LogLosses.of(log).restartedAt();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "fsync, fsync, false",
    "fsync, fsync, true",
    "fsync, page-cache, false",
    "fsync, page-cache, true"
  })
  void a_lost_tail_of_a_run_with_fsync_is_a_loss(String then, String now, boolean hasBackup)
      throws IOException {
    Lab _ = run(then);
    crashAndKeepOneRecord();

    assertThat(verdict(now, hasBackup)).hasValue(1);
    assertThat(events).noneMatch(line -> line.startsWith("Unflushed data"));
  }

  /** Release 0.8 leaves the same files, since it writes no marker on a single node. */
  @ParameterizedTest
  @CsvSource({"fsync, false", "fsync, true", "page-cache, false", "page-cache, true"})
  void a_lost_tail_of_a_run_on_the_page_cache_is_unflushed_data(String now, boolean hasBackup)
      throws IOException {
    Lab _ = run("page-cache");
    crashAndKeepOneRecord();

    assertThat(disk.exists(MARKER)).isFalse();
    assertThat(verdict(now, hasBackup)).isEmpty();
    assertThat(events).singleElement().asString().startsWith("Unflushed data");
  }

  @Test
  void a_topic_that_has_left_fsync_is_judged_by_its_last_durability() throws IOException {
    Lab lab = run("fsync");
    lab.orders().apply(LogSettings.of(with("page-cache")));
    appendAndCheckpoint(lab);
    crashAndKeepOneRecord();

    assertThat(verdict("fsync", false)).isEmpty();
  }

  @Test
  void the_marker_outlives_neither_a_clean_shutdown_nor_the_next_startup() throws IOException {
    Lab lab = run("fsync");
    SimDisk crashed = disk.snapshot();
    assertThat(crashed.exists(MARKER)).isTrue();

    lab.close();
    assertThat(disk.exists(MARKER)).isFalse();

    try (Lab _ = Lab.open(crashed, DATA, with("page-cache"))) {
      assertThat(crashed.exists(MARKER)).isFalse();
    }
  }
}
