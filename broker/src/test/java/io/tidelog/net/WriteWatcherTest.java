package io.tidelog.net;

import static io.tidelog.net.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class WriteWatcherTest {
  private final AtomicBoolean isWriting = new AtomicBoolean();
  private final Semaphore sightings = new Semaphore(0);
  private final AtomicReference<Thread> thread = new AtomicReference<>();
  private final WriteWatcher watcher = new WriteWatcher(0, this::check);

  private boolean check() {
    thread.set(Thread.currentThread());
    boolean found = isWriting.get();
    sightings.release(found ? 1 : 0);
    return found;
  }

  @AfterEach
  void stop() {
    watcher.close();
  }

  /** Without a period it tries to fall asleep at once, so the writes meet it at every step. */
  @Test
  void it_finds_every_write_twice_and_sleeps_after_the_last() throws Exception {
    watcher.start();
    for (int write = 0; write < 2000; write++) {
      sightings.drainPermits();
      isWriting.set(true);
      watcher.writeBegan();
      assertThat(sightings.tryAcquire(3, 20, TimeUnit.SECONDS)).as("write %d", write).isTrue();
      isWriting.set(false);
      for (int spin = write % 200; spin > 0; spin--) {
        Thread.onSpinWait();
      }
    }
    await(() -> LockSupport.getBlocker(thread.get()) != null);
  }
}
