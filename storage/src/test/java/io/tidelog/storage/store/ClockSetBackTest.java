package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.runtime.SteadyClock;
import io.tidelog.storage.store.CleanerSettings.Schedule;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** No background work waits for the hours by which the wall clock was corrected. */
class ClockSetBackTest {
  private static final Path DATA = Path.of("/data");
  private static final long STEP_MS = 8 * 3_600_000L;

  private static Lab lab(Map<String, String> settings) throws IOException {
    SimDisk disk = new SimDisk(1);
    disk.createDirectories(DATA);
    return Lab.open(
        disk,
        DATA,
        new SimClock(),
        settings,
        new CleanerSettings(Schedule.WHEN_DUE, 1, 1 << 20, 0.9, 8192, 1000, 1000));
  }

  @Test
  void compaction_continues() throws IOException {
    try (Lab lab = lab(Map.of("cleanup.policy", "compact", "segment.bytes", "500"))) {
      for (int round = 1; round <= 2; round++) {
        for (int i = 0; i < 50; i++) {
          Lab.append(lab.orders(), SimClock.START_MS - STEP_MS, "key:" + i);
        }
        lab.scheduler.advanceMs(60_000);

        assertThat(lab.events).filteredOn(event -> event.startsWith("COMPACTED")).hasSize(round);
        lab.scheduler.setClockBackMs(STEP_MS);
      }
    }
  }

  @Test
  void flush_ms_still_flushes() throws IOException {
    try (Lab lab = lab(Map.of("flush.ms", "1000"))) {
      Lab.append(lab.orders(), lab.clock.millis(), "key:value");
      assertThat(lab.orders().recoveryPoint()).isZero();

      lab.scheduler.setClockBackMs(STEP_MS);
      lab.scheduler.advanceMs(10_000);

      assertThat(lab.orders().recoveryPoint()).isOne();
    }
  }

  @Test
  void a_steady_clock_follows_only_steps_forward() {
    SimClock wall = new SimClock();
    SimClock elapsed = new SimClock(0);
    SteadyClock steady = new SteadyClock(wall, () -> elapsed.millis() * 1_000_000);
    assertThat(steady.millis()).isEqualTo(SimClock.START_MS);

    wall.advanceMs(-STEP_MS);
    elapsed.advanceMs(5);
    assertThat(steady.millis()).isEqualTo(SimClock.START_MS + 5);

    wall.advanceMs(2 * STEP_MS);
    assertThat(steady.millis()).isEqualTo(wall.millis());
  }
}
