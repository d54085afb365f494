package io.tidelog.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.net.NetEvents;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LoopStallsTest {
  private long nowNanos = -1234;
  private final LoopStalls stalls = new LoopStalls(() -> nowNanos);
  private final ListenerMetrics listener =
      new ListenerMetrics("A", () -> nowNanos, stalls, RequestObserver.NONE, () -> false);
  private final NetEvents first = listener.onLoop(0);
  private final NetEvents second = listener.onLoop(1);

  @BeforeEach
  void startLoops() {
    first.selecting(nowNanos);
    second.selecting(nowNanos);
  }

  private void pass(long millis) {
    nowNanos += TimeUnit.MILLISECONDS.toNanos(millis);
  }

  private void runRound(NetEvents loop, long millis) {
    loop.selected();
    pass(millis);
    loop.selecting(nowNanos);
  }

  @Test
  void a_round_of_five_seconds_is_remembered_for_fifteen_minutes() {
    runRound(first, 4999);
    assertThat(stalls.recentLongRound()).isEmpty();
    runRound(first, 5000);
    runRound(second, 2000);
    pass(897_000);
    assertThat(stalls.recentLongRound()).contains(new LoopStalls.LongRound(5, 899));
    pass(1000);

    assertThat(stalls.recentLongRound()).isEmpty();
  }
}
