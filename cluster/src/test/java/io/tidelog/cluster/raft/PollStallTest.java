package io.tidelog.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PollStallTest {
  private final AtomicLong nowMs = new AtomicLong();

  /** Each sample is a second after the previous one. */
  private final PollStall stall = new PollStall(() -> nowMs.addAndGet(1000));

  @Test
  void only_the_busy_time_of_one_poll_counts() {
    assertThat(stall.sampleMs(false)).isZero();
    assertThat(stall.sampleMs(false)).isZero();
    assertThat(stall.sampleMs(true)).isZero();
    assertThat(stall.sampleMs(true)).isEqualTo(1000);
    assertThat(stall.sampleMs(true)).isEqualTo(2000);
    stall.pollEnded();
    assertThat(stall.sampleMs(true)).isZero();
  }
}
