package io.tidelog.bench.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tidelog.bench.server.Usage.OfThread;
import java.util.Map;
import org.junit.jupiter.api.Test;

class UsageTest {
  private static final Usage BEFORE =
      new Usage(Map.of(1L, thread("loop-1", 2), 2L, thread("C2 CompilerThre", 5)), 7, 0);

  private static OfThread thread(String name, double cpuSeconds) {
    return new OfThread(name, cpuSeconds, 0, 0);
  }

  @Test
  void a_short_time_is_not_rounded_to_the_ticks_of_the_process() {
    Usage after =
        new Usage(Map.of(1L, thread("loop-1", 2.003), 2L, thread("C2 CompilerThre", 5)), 7.01, 0);

    assertThat(after.since(BEFORE).cpuSeconds()).isCloseTo(0.003, within(1e-9));
  }

  @Test
  void the_time_of_a_thread_that_began_and_ended_in_between_counts() {
    Usage after = new Usage(BEFORE.threads(), 7.5, 0);

    assertThat(after.since(BEFORE).cpuSeconds()).isEqualTo(0.5);
  }

  @Test
  void a_compiler_is_neither_in_the_cpu_nor_the_busiest_thread() {
    Map<Long, OfThread> threads =
        Map.of(1L, thread("loop-1", 3), 2L, thread("C2 CompilerThre", 9), 3L, thread("loop-2", 2));

    Usage used = new Usage(threads, 14, 0).since(BEFORE).withoutCompilers();

    assertThat(used.cpuSeconds()).isEqualTo(3);
    assertThat(used.busiestSeconds()).isEqualTo(2);
    assertThat(used.largestShares()).isEqualTo("loop-N 100 %");
  }
}
