package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.Disk;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.testkit.CrashSweep;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Power cuts at every disk call while retention removes old segments, by time and by size, and
 * again at every call of the start that finds what such a cut left. What is young enough stays,
 * what a reader was told is gone does not come back, and nothing is left over.
 */
@Tag("simulated")
@Tag("second-cut")
class RetentionCrashTest {
  private static final Path DATA = Path.of("/data");
  private static final long RECORDS = 24;

  /** From this one on the records are young, and fit into what may be kept. */
  private static final long KEPT_FROM = 16;

  private static final Map<String, String> BY_TIME =
      Map.of("segment.bytes", "300", "retention.ms", "60000", "file.delete.delay.ms", "0");
  private static final Map<String, String> BY_SIZE =
      Map.of(
          "segment.bytes", "300",
          "retention.ms", "-1",
          "retention.bytes", "600",
          "file.delete.delay.ms", "0");

  @Test
  void a_cut_at_any_call_costs_no_record_that_is_young_enough() throws Exception {
    requireSoundAfterEachCut(BY_TIME);
  }

  @Test
  void a_cut_at_any_call_costs_no_record_that_there_is_room_for() throws Exception {
    requireSoundAfterEachCut(BY_SIZE);
  }

  private static void requireSoundAfterEachCut(Map<String, String> settings) throws Exception {
    long pairs =
        CrashSweep.<Long>of((disk, acknowledge) -> retain(disk, settings, acknowledge))
            .startingWith(disk -> write(disk, settings))
            .seeds(1)
            .everyFirstCut(5)
            .afterEachCutTwice(
                disk -> open(disk, settings).close(),
                (disk, starts) -> check(disk, settings, starts));
    assertThat(pairs).isGreaterThan(100);
  }

  private static Lab open(Disk disk, Map<String, String> settings) throws IOException {
    return Lab.open(disk, DATA, settings).leaving(FindingKind.TOPIC_ID_MISSING);
  }

  private static void write(SimDisk disk, Map<String, String> settings) throws IOException {
    disk.createDirectories(DATA);
    try (Lab lab = open(disk, settings)) {
      for (long i = 0; i < RECORDS; i++) {
        Lab.append(lab.orders(), timestamp(i), value(i));
      }
      assertThat(lab.orders().segmentInfos().size()).isGreaterThan(6);
    }
  }

  /** Tells each start offset that a reader may have seen. */
  private static void retain(SimDisk disk, Map<String, String> settings, Consumer<Long> told)
      throws IOException {
    try (Lab lab = open(disk, settings)) {
      lab.store.enforceRetention();
      told.accept(lab.orders().view().start());
      lab.scheduler.runDue();
      assertThat(lab.orders().view().start()).isPositive().isLessThanOrEqualTo(KEPT_FROM);
    }
  }

  private static void check(SimDisk disk, Map<String, String> settings, List<Long> starts)
      throws IOException {
    try (Lab lab = open(disk, settings)) {
      PartitionLog log = lab.orders();
      long least = starts.isEmpty() ? 0 : starts.get(starts.size() - 1);
      assertThat(log.view().start()).isBetween(least, KEPT_FROM);
      assertThat(Lab.values(log))
          .isEqualTo(
              LongStream.range(log.view().start(), RECORDS)
                  .mapToObj(RetentionCrashTest::value)
                  .toList());
      lab.store.enforceRetention();
      lab.scheduler.runDue();
      assertThat(Lab.append(log, timestamp(RECORDS), value(RECORDS)).baseOffset())
          .isEqualTo(RECORDS);
      assertThat(disk.list(log.directory()))
          .noneMatch(name -> name.matches(".*\\.(deleted|tmp|new|cut)"));
    }
  }

  private static long timestamp(long offset) {
    return offset < KEPT_FROM ? SimClock.START_MS - 3_600_000 : SimClock.START_MS;
  }

  private static String value(long offset) {
    return "value " + offset;
  }
}
