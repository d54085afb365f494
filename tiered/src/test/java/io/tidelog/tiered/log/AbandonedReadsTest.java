package io.tidelog.tiered.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.view.LogSlice;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class AbandonedReadsTest {
  private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1);
  private final AbandonedReads reads = new AbandonedReads(timer);
  private final List<CompletableFuture<LogSlice>> begun = new ArrayList<>();
  private final AtomicInteger released = new AtomicInteger();

  @AfterEach
  void stop() {
    timer.shutdownNow();
  }

  private CompletableFuture<LogSlice> read(String key) {
    return reads.read(
        key,
        () -> {
          begun.add(new CompletableFuture<>());
          return begun.get(begun.size() - 1);
        });
  }

  private LogSlice slice() {
    return LogSlice.onHeap(ByteBuffer.allocate(9), List.of(), released::incrementAndGet);
  }

  @Test
  void retries_of_a_slow_read_share_it_and_the_next_one_gets_its_result() {
    for (int i = 0; i < 20; i++) {
      read("same").cancel(false);
    }
    LogSlice slice = slice();
    begun.get(0).complete(slice);
    assertThat(read("other")).isNotDone();
    assertThat(read("same").join()).isSameAs(slice);
    assertThat(begun).hasSize(2);
    assertThat(released).hasValue(0);
  }

  @Test
  void a_result_that_nobody_comes_back_for_is_released() {
    read("same").cancel(false);
    begun.get(0).complete(slice());
    timer.getQueue().element().run();
    assertThat(released).hasValue(1);
    assertThat(read("same")).isNotDone();
  }
}
