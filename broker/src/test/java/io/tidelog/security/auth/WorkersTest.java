package io.tidelog.security.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.net.ListenerSecurity;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import org.junit.jupiter.api.Test;

class WorkersTest {
  @Test
  void handshakes_that_have_begun_go_first_and_then_the_newest() throws InterruptedException {
    BlockingQueue<String> order = new LinkedBlockingQueue<>();
    Semaphore free = new Semaphore(0);
    try (Workers workers = new Workers()) {
      ThreadPoolExecutor pool = (ThreadPoolExecutor) workers.handshakes();
      for (int i = 0; i < pool.getCorePoolSize(); i++) {
        pool.execute(free::acquireUninterruptibly);
      }
      pool.execute(() -> order.add("old"));
      pool.execute((ListenerSecurity.Continued) () -> order.add("begun"));
      pool.execute(() -> order.add("newer"));
      pool.execute(() -> order.add("newest"));

      free.release();
      List<String> served = List.of(order.take(), order.take(), order.take(), order.take());
      free.release(pool.getCorePoolSize());

      assertThat(served).containsExactly("begun", "newest", "newer", "old");
    }
  }
}
