package io.tidelog.console.pages;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.metrics.Traffic;
import java.util.List;
import org.junit.jupiter.api.Test;

class TrafficHistoryTest {
  private final TrafficHistory history = new TrafficHistory();

  private void add(long nowMs, long bytesIn, long bytesOut, long records) {
    history.add(nowMs, new Traffic(bytesIn, bytesOut, records, 0, 0, 0, 0, 0), List.of());
  }

  @Test
  void a_sample_holds_the_rates_since_the_previous_one() {
    add(1000, 100, 100, 100);
    add(5000, 900, 500, 140);
    assertThat(history.samples())
        .containsExactly(new TrafficHistory.Sample(5000, 200, 100, 10, 0, 0, 0, null, null));
  }

  @Test
  void the_history_is_bounded_and_its_times_ascend() {
    for (int second = 0; second < 1000; second++) {
      add(second * 1000L, 0, 0, 0);
    }
    assertThat(history.samples()).hasSize(TrafficHistory.MAX_SAMPLES);
    add(1000, 0, 0, 0);
    add(1000, 0, 0, 0);
    add(2000, 0, 0, 0);
    assertThat(history.samples()).extracting(TrafficHistory.Sample::time).containsExactly(2000L);
  }
}
