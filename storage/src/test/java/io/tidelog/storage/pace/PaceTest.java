package io.tidelog.storage.pace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class PaceTest {
  @Test
  void pauses_double_up_to_the_current_maximum_and_start_again_after_a_reset() {
    Backoff backoff = new Backoff(10);

    assertThat(LongStream.of(50, 50, 50, 50, 50, 30, 500).map(backoff::nextMs))
        .containsExactly(10L, 20L, 40L, 50L, 50L, 30L, 60L);
    backoff.reset();
    assertThat(backoff.nextMs(50)).isEqualTo(10);
  }

  @Test
  void the_first_message_is_logged_and_then_one_in_each_interval() {
    LogInterval lines = new LogInterval(10);

    assertThat(LongStream.of(-5, -5, 4, 5, 14, 40, 45).filter(lines::tryLog))
        .containsExactly(-5L, 5L, 40L);
  }
}
