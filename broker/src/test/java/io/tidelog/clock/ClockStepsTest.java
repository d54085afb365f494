package io.tidelog.clock;

import static io.tidelog.clock.PeerClocks.TOLERANCE_MS;
import static io.tidelog.storage.store.ClockSteps.WAIT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.coordinator.MovedTime;
import io.tidelog.disk.NioDisk;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.storage.store.ClockSteps;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.Surroundings;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClockStepsTest {
  private static final long DAY_MS = TimeUnit.DAYS.toMillis(1);

  private final MovedTime time = new MovedTime();
  private final ClockSteps steps = over(time);

  static ClockSteps over(MovedTime time) {
    return new ClockSteps(
        new Surroundings(new NioDisk(), time, new SplittableRandom(1), time, StoreEvents.SILENT));
  }

  /** How far the time of expiration is behind the wall clock. */
  private long heldMs() {
    return time.millis() - steps.expiryMs(time.millis());
  }

  @Test
  void time_that_passes_on_both_clocks_and_a_small_step_delay_nothing() {
    time.advanceMs(30 * DAY_MS);
    time.setForwardMs(TOLERANCE_MS);
    assertThat(steps.confirms(time.millis())).isTrue();
    assertThat(new StepReport(steps).report().problems()).isEmpty();
  }

  @Test
  void records_expire_by_the_old_time_until_a_step_has_lasted_an_hour() {
    time.setForwardMs(8 * DAY_MS);
    assertThat(new StepReport(steps).report().problems())
        .extracting(Problem::detail)
        .singleElement()
        .asString()
        .contains("jumped 8 d", "ahead", "in 1 h");
    time.advanceMs(WAIT_MS - 1);
    assertThat(heldMs()).isEqualTo(8 * DAY_MS);
    time.advanceMs(1);
    assertThat(heldMs()).isZero();
    assertThat(new StepReport(steps).report().problems()).isEmpty();
  }

  @Test
  void a_corrected_clock_ends_the_wait_and_the_next_step_waits_in_full() {
    time.setForwardMs(8 * DAY_MS);
    assertThat(heldMs()).isPositive();
    time.setBackMs(8 * DAY_MS);
    assertThat(steps.confirms(time.millis())).isTrue();
    time.advanceMs(WAIT_MS);
    time.setForwardMs(8 * DAY_MS);
    assertThat(heldMs()).isEqualTo(8 * DAY_MS);
  }

  @Test
  void a_step_during_a_wait_neither_prolongs_it_nor_profits_from_it() {
    time.setForwardMs(DAY_MS);
    assertThat(heldMs()).isEqualTo(DAY_MS);
    time.advanceMs(WAIT_MS - 1);
    time.setForwardMs(8 * DAY_MS);
    assertThat(heldMs()).isEqualTo(9 * DAY_MS);
    time.advanceMs(1);
    assertThat(heldMs()).isEqualTo(8 * DAY_MS);
    time.advanceMs(WAIT_MS);
    assertThat(heldMs()).isZero();
  }

  @Test
  void a_step_that_is_partly_corrected_is_never_accepted_in_full() {
    time.setForwardMs(8 * DAY_MS);
    assertThat(heldMs()).isPositive();
    time.setBackMs(7 * DAY_MS);
    assertThat(heldMs()).isEqualTo(DAY_MS);
    time.advanceMs(WAIT_MS);
    time.setForwardMs(7 * DAY_MS);
    assertThat(heldMs()).isEqualTo(7 * DAY_MS);
  }

  @Test
  void a_step_back_applies_to_records_at_once_but_dates_no_tombstone() {
    time.setBackMs(8 * DAY_MS);
    assertThat(heldMs()).isZero();
    assertThat(steps.confirms(time.millis())).isFalse();
    time.advanceMs(WAIT_MS);
    assertThat(steps.confirms(time.millis())).isTrue();
  }
}
