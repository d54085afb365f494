package io.tidelog.lag;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class ArrivalsTest {
  private static final long MONTH_MS = Duration.ofDays(30).toMillis();
  private static final long YEARS_MS = 40 * MONTH_MS;

  @Test
  void after_a_month_an_age_is_never_too_high_and_at_least_a_third_of_the_truth() {
    Arrivals.Timeline timeline = new Arrivals.Timeline();
    for (long ms = 0; ms <= MONTH_MS; ms += 10_000) {
      timeline.add(ms, ms); // One offset arrives each millisecond.
    }
    for (long ageMs = 30_000; ageMs < MONTH_MS / 2; ageMs *= 2) {
      long offset = MONTH_MS - ageMs;
      assertThat(timeline.ageMs(offset, ageMs, MONTH_MS)).as("a true timestamp").isEqualTo(ageMs);
      assertThat(timeline.ageMs(offset, YEARS_MS, MONTH_MS)).isBetween(ageMs / 3, ageMs);
      assertThat(timeline.ageMs(offset, -YEARS_MS, MONTH_MS)).isBetween(ageMs / 3, ageMs);
    }
  }

  @Test
  void only_its_timestamp_dates_a_record_from_before_the_first_sample() {
    Arrivals.Timeline timeline = new Arrivals.Timeline();
    timeline.add(0, 100);
    assertThat(timeline.ageMs(7, MONTH_MS, 5_000)).isEqualTo(MONTH_MS);
    assertThat(timeline.ageMs(7, null, 5_000)).isEqualTo(5_000);
  }

  @Test
  void a_confirmed_age_trusts_a_timestamp_only_between_two_samples() {
    Arrivals.Timeline timeline = new Arrivals.Timeline();
    timeline.add(0, 100);
    timeline.add(4_000, 200);
    assertThat(timeline.confirmedAgeMs(7, MONTH_MS, 5_000)).isEqualTo(5_000);
    assertThat(timeline.confirmedAgeMs(150, 3_000L, 5_000)).isEqualTo(3_000);
  }
}
