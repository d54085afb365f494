package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.testkit.SimDisk;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CleanerThreadsTest {
  private static final int THREADS = 5;

  @Test
  void each_cleaner_thread_compacts_a_log_while_other_background_work_continues() throws Exception {
    CountDownLatch compacting = new CountDownLatch(THREADS);
    CompletableFuture<Void> mayEnd = new CompletableFuture<>();
    StoreEvents events =
        (kind, sentence) -> {
          if (kind == StoreEvents.Kind.COMPACTED) {
            compacting.countDown();
            mayEnd.join();
          }
        };
    Scheduler scheduler = ThreadScheduler.start(3, (sentence, cause) -> {});
    Surroundings around =
        new Surroundings(
            new SimDisk(1), InstantSource.system(), new SplittableRandom(1), scheduler, events);
    LogSettings table = LogSettings.of(Map.of("cleanup.policy", "compact"));
    try (LogStore store =
        LogStore.open(List.of(Path.of("/data")), StoreSettings.DEFAULTS, around)) {
      for (int i = 0; i < THREADS; i++) {
        PartitionLog log = store.create(new TopicPartition("table", i), Lab.ORDERS_ID, table);
        Lab.append(log, 1, "key:old", "key:new");
        log.rollIfNotEmpty();
      }
      try {
        store
            .compactor()
            .goBy(
                new CleanerSettings(
                    CleanerSettings.Schedule.WHEN_DUE,
                    THREADS,
                    1 << 20,
                    0.9,
                    1 << 20,
                    Double.MAX_VALUE,
                    1));

        assertThat(compacting.await(30, TimeUnit.SECONDS)).isTrue();
        CompletableFuture.runAsync(() -> {}, scheduler::execute).get(30, TimeUnit.SECONDS);
      } finally {
        mayEnd.complete(null);
      }
    }
  }
}
