package io.tidelog.storage.store;

import static io.tidelog.storage.store.ClockSteps.WAIT_MS;
import static io.tidelog.testkit.SimClock.START_MS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.NioDisk;
import io.tidelog.library.Log;
import io.tidelog.library.LogDirectory;
import io.tidelog.library.LogOptions;
import io.tidelog.library.NewRecord;
import io.tidelog.record.RecordBatchWriter;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.checkpoint.ClockCheckpoint;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Downtime cannot be told from a wrong clock, so both wait like a step. */
class ClockAtStartupTest {
  private static final Path DATA = Path.of("/data");
  private static final long DAY_MS = Duration.ofDays(1).toMillis();

  private final SimDisk disk = new SimDisk(1);

  /** The time by which records expire at the end of a run, and whether health warns. */
  private record End(long expiryMs, boolean warns) {}

  /** The times are relative to the first run. */
  private End run(long atMs, long forMs) throws IOException {
    disk.createDirectories(DATA);
    SimClock clock = new SimClock(START_MS + atMs);
    try (Lab lab = Lab.open(disk, DATA, clock, Map.of())) {
      ClockSteps steps = ClockSteps.resume(lab.store.surroundings(), List.of(DATA));
      steps.saveIn(lab.store);
      lab.scheduler.advanceMs(forMs);
      return new End(steps.expiryMs(clock.millis()) - START_MS, steps.doubt().isPresent());
    }
  }

  @Test
  void a_quick_restart_after_a_long_run_does_not_wait() throws IOException {
    run(0, WAIT_MS);
    assertThat(run(WAIT_MS + 1000, 0)).isEqualTo(new End(WAIT_MS + 1000, false));
  }

  @Test
  void quick_restarts_do_not_add_up_to_a_step() throws IOException {
    for (long atMs = 0; atMs < WAIT_MS / 4; atMs += 120_000) {
      assertThat(run(atMs, 0)).isEqualTo(new End(atMs, false));
    }
  }

  @Test
  void a_night_waits_without_a_warning_and_a_week_waits_for_an_hour() throws IOException {
    run(0, 0);
    assertThat(run(DAY_MS / 2, 0)).isEqualTo(new End(0, false));
    assertThat(run(7 * DAY_MS, WAIT_MS - 1).expiryMs).isLessThan(DAY_MS);
    assertThat(run(14 * DAY_MS, WAIT_MS)).isEqualTo(new End(14 * DAY_MS + WAIT_MS, false));
  }

  @Test
  void a_wrong_clock_that_is_corrected_leaves_no_trace() throws IOException {
    run(0, 0);
    for (int restart = 0; restart < 5; restart++) {
      assertThat(run(400 * DAY_MS + restart * 60_000L, 0)).isEqualTo(new End(0, true));
    }
    assertThat(run(2 * WAIT_MS, 0)).isEqualTo(new End(0, false));
    assertThat(run(3 * WAIT_MS, 0)).isEqualTo(new End(3 * WAIT_MS, false));
  }

  @Test
  void short_runs_expire_by_the_time_of_the_run_before() throws IOException {
    run(0, 0);
    run(DAY_MS, 0);
    for (int day = 2; day < 5; day++) {
      assertThat(run(day * DAY_MS, 0).expiryMs).isEqualTo((day - 1) * DAY_MS + WAIT_MS);
    }
    assertThat(run(400 * DAY_MS, 0)).isEqualTo(new End(4 * DAY_MS + WAIT_MS, true));
  }

  @Test
  void short_runs_remove_a_tombstone_by_the_time_of_the_run_before() throws IOException {
    run(0, 0);
    for (int day = 1; day <= 4; day++) {
      try (Lab lab = resume(day * DAY_MS, Map.of("cleanup.policy", "compact"))) {
        PartitionLog log = lab.orders();
        if (day == 1) {
          log.append(tombstone(lab.clock.millis()), 0, AppendSource.CLIENT);
        }
        Lab.append(log, lab.clock.millis(), "kept:" + day);
        log.rollIfNotEmpty();
        log.flush();
        lab.compact();
        assertThat(Lab.entries(log, 4096).getFirst().key()).isEqualTo(day < 3 ? "gone" : "kept");
      }
    }
  }

  @Test
  void a_clock_that_is_years_ahead_keeps_no_tombstone_for_years() throws IOException {
    run(0, 0);
    for (int day : new int[] {3650, 1, 2, 3}) {
      try (Lab lab = resume(day * DAY_MS, Map.of("cleanup.policy", "compact"))) {
        PartitionLog log = lab.orders();
        if (day == 3650) {
          log.append(tombstone(SimClock.START_MS), 0, AppendSource.CLIENT);
        }
        Lab.append(log, SimClock.START_MS, "kept:" + day);
        log.rollIfNotEmpty();
        log.flush();
        lab.compact();
        assertThat(Lab.entries(log, 4096).getFirst().key()).isEqualTo(day == 3 ? "kept" : "gone");
      }
    }
  }

  @Test
  void a_new_record_after_a_holiday_has_no_future_timestamp() throws IOException {
    run(0, 0);
    try (Lab lab = resume(14 * DAY_MS, Map.of("retention.ms", "" + 7 * DAY_MS))) {
      Lab.append(lab.orders(), lab.clock.millis(), "new");
      lab.store.enforceRetention(lab.orders());
      assertThat(lab.store.futureSegmentOf(lab.orders())).isEmpty();
    }
  }

  private Lab resume(long atMs, Map<String, String> settings) throws IOException {
    return Lab.resume(disk, DATA, new SimClock(START_MS + atMs), settings);
  }

  private static ByteBuffer tombstone(long timestampMs) {
    try (KafkaCodecs codecs = KafkaCodecs.create()) {
      RecordBatchWriter writer = new RecordBatchWriter(codecs).begin();
      writer.append(timestampMs, UTF_8.encode("gone"), null);
      return Lab.copy(writer.finish());
    }
  }

  @Test
  void the_library_waits_too(@TempDir Path path) throws IOException {
    long lastRunMs = System.currentTimeMillis() - 400 * DAY_MS;
    try (LogDirectory directory = LogDirectory.open(path)) {
      directory
          .log("events")
          .append(NewRecord.of("key", "value").withTimestamp(Instant.ofEpochMilli(lastRunMs)));
    }
    assertThat(ClockCheckpoint.read(new NioDisk(), path)).isPresent();

    new ClockCheckpoint(lastRunMs, OptionalLong.empty()).write(new NioDisk(), path);
    assertThat(startWithRetention(path)).isZero();
    OptionalLong step = OptionalLong.of(System.currentTimeMillis() - WAIT_MS);
    new ClockCheckpoint(lastRunMs, step).write(new NioDisk(), path);
    assertThat(startWithRetention(path)).isEqualTo(1);
  }

  private static long startWithRetention(Path path) throws IOException {
    try (LogDirectory directory = LogDirectory.open(path)) {
      Log log = directory.log("events", LogOptions.defaults().keepFor(Duration.ofDays(7)));
      log.deleteBefore(0); // It also runs retention.
      return log.startOffset();
    }
  }
}
