package io.tidelog.cluster.raft;

import static java.lang.Thread.State.RUNNABLE;
import static java.lang.Thread.State.TIMED_WAITING;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PollStallTest {
  private final AtomicLong nowMs = new AtomicLong();

  /** Each sample is a second after the previous one. */
  private final PollStall stall = new PollStall(() -> nowMs.addAndGet(1000));

  @Test
  void only_the_busy_time_of_one_poll_counts() {
    assertThat(stall.sampleMs(TIMED_WAITING)).isZero();
    assertThat(stall.sampleMs(TIMED_WAITING)).isZero();
    assertThat(stall.sampleMs(RUNNABLE)).isZero();
    assertThat(stall.sampleMs(RUNNABLE)).isEqualTo(1000);
    assertThat(stall.sampleMs(RUNNABLE)).isEqualTo(2000);
    stall.pollEnded();
    assertThat(stall.sampleMs(RUNNABLE)).isZero();
  }
}
