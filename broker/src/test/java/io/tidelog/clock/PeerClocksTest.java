package io.tidelog.clock;

import static io.tidelog.clock.PeerClocks.PATIENCE_MS;
import static io.tidelog.clock.PeerClocks.TOLERANCE_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.coordinator.MovedTime;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PeerClocksTest {
  private static final long START_MS = 1_800_000_000_000L;
  private static final long DAY_MS = TimeUnit.DAYS.toMillis(1);

  private final MovedTime time = new MovedTime(START_MS);
  private final PeerClocks clocks =
      new PeerClocks(
          1,
          Set.of(1, 2, 3),
          START_MS,
          () -> TimeUnit.MILLISECONDS.toNanos(time.millis() - START_MS),
          ClockStepsTest.over(time));

  private long nowMs() {
    return time.millis();
  }

  private void hear(int broker, long aheadMs) {
    clocks.heard(broker, Optional.of(nowMs() + aheadMs), false);
  }

  @Test
  void the_only_broker_waits_after_a_step() {
    clocks.setBrokers(Set.of(1));
    assertThat(clocks.confirms(nowMs())).isTrue();
    assertThat(clocks.confirms(nowMs() + DAY_MS)).isFalse();
    assertThat(clocks.expiryMs(nowMs() + DAY_MS)).isEqualTo(nowMs());
  }

  @Test
  void a_step_to_the_time_that_the_others_always_had_does_not_wait() {
    hear(2, DAY_MS);
    hear(3, DAY_MS);
    assertThat(clocks.confirms(nowMs())).isFalse();
    assertThat(clocks.confirms(nowMs() + DAY_MS)).isTrue();
  }

  @Test
  void a_broker_that_waits_itself_ends_no_wait() {
    clocks.heard(2, Optional.of(nowMs() + DAY_MS), true);
    hear(3, DAY_MS);
    assertThat(clocks.waits(nowMs() + DAY_MS)).isTrue();
    assertThat(clocks.expiryMs(nowMs() + DAY_MS)).isEqualTo(nowMs());
    hear(2, DAY_MS);
    assertThat(clocks.confirms(nowMs() + DAY_MS)).isTrue();
  }

  @Test
  void the_first_broker_to_respond_ends_no_wait_alone() {
    hear(3, DAY_MS);
    assertThat(clocks.waits(nowMs() + DAY_MS)).isTrue();
    assertThat(clocks.expiryMs(nowMs() + DAY_MS)).isLessThanOrEqualTo(nowMs());
  }

  @Test
  void a_step_of_all_clocks_waits_too() {
    hear(2, 0);
    hear(3, 0);
    hear(2, DAY_MS);
    hear(3, DAY_MS);
    assertThat(clocks.confirms(nowMs() + DAY_MS)).isFalse();
    assertThat(clocks.expiryMs(nowMs() + DAY_MS)).isEqualTo(nowMs());
  }

  @Test
  void one_other_clock_of_three_confirms_a_time_within_the_tolerance() {
    hear(2, 0);
    assertThat(clocks.confirms(nowMs() + TOLERANCE_MS)).isTrue();
    assertThat(clocks.confirms(nowMs() - TOLERANCE_MS)).isTrue();
    assertThat(clocks.confirms(nowMs() + TOLERANCE_MS + 1)).isFalse();
    assertThat(clocks.confirms(nowMs() - TOLERANCE_MS - 1)).isFalse();
  }

  @Test
  void silent_brokers_delay_only_for_the_patience_which_begins_after_recovery() {
    time.advanceMs(DAY_MS);
    clocks.beginAsking();
    time.advanceMs(PATIENCE_MS - 1);
    assertThat(clocks.confirms(nowMs())).isFalse();
    assertThat(clocks.disagreement(nowMs())).isEmpty();
    time.advanceMs(1);
    assertThat(clocks.confirms(nowMs())).isTrue();
    assertThat(clocks.awaits(2)).isFalse();
  }

  @Test
  void brokers_that_fall_silent_change_no_verdict() {
    clocks.beginAsking();
    hear(2, 0);
    hear(3, DAY_MS);
    time.advanceMs(30 * DAY_MS);
    clocks.heard(2, Optional.empty(), false);
    assertThat(clocks.confirms(nowMs())).isTrue();
    assertThat(clocks.disagreement(nowMs() - 2 * DAY_MS))
        .contains(
            "its clock is 2 d behind the clock of broker 2, and agrees with 0 of 2 other brokers, so it deletes nothing by time");
  }

  @Test
  void a_tie_confirms_nothing_until_the_other_broker_is_unregistered() {
    hear(2, -DAY_MS);
    clocks.heard(3, Optional.empty(), false);
    assertThat(clocks.confirms(nowMs())).isFalse();
    clocks.setBrokers(Set.of(1, 3));
    assertThat(clocks.confirms(nowMs())).isTrue();
  }

  @Test
  void producers_are_loaded_by_the_time_of_the_metadata_until_the_clock_is_confirmed() {
    time.advanceMs(DAY_MS);
    assertThat(clocks.loadMs(nowMs())).isEqualTo(START_MS);
    hear(2, 0);
    assertThat(clocks.loadMs(nowMs())).isEqualTo(nowMs());
  }
}
