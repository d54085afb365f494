package io.tidelog.handler.produce;

import static io.tidelog.handler.produce.WriteStalls.REMEMBERED_NANOS;
import static io.tidelog.handler.produce.WriteStalls.STALL_NANOS;
import static io.tidelog.handler.produce.WriteStalls.WARM_UP_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WriteStallsTest {
  private final WriteStalls stalls = new WriteStalls();

  @Test
  void slow_first_appends_and_slow_workers_start_nothing() {
    stalls.appendedOnLoop(WARM_UP_BYTES, STALL_NANOS, 0);
    stalls.appendedOnWorker(STALL_NANOS, 0);
    stalls.appendedOnLoop(1, STALL_NANOS - 1, 0);

    assertThat(stalls.maxRequestBytes()).isEqualTo(256 << 10);
  }

  @Test
  void a_stall_is_remembered_until_workers_have_met_none_for_a_while() {
    stalls.appendedOnLoop(WARM_UP_BYTES, 0, 0);
    stalls.appendedOnLoop(1, STALL_NANOS, 0);
    stalls.appendedOnWorker(STALL_NANOS, 5);
    stalls.appendedOnWorker(STALL_NANOS - 1, 6);

    stalls.appendedOnLoop(1, 0, REMEMBERED_NANOS + 4);
    assertThat(stalls.maxRequestBytes()).isEqualTo(4 << 10);

    stalls.appendedOnLoop(1, 0, REMEMBERED_NANOS + 5);
    assertThat(stalls.maxRequestBytes()).isEqualTo(256 << 10);
  }
}
