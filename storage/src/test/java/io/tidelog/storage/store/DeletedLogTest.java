package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.log.PartitionLog;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DeletedLogTest {
  private static final Path DATA = Path.of("/data");

  private final SimDisk disk = new SimDisk(1);

  @Test
  void it_has_no_producers_for_whoever_still_refers_to_it() throws IOException {
    try (Lab lab = Lab.open(disk, DATA, Map.of())) {
      PartitionLog log = lab.orders();
      Writers writers = new Writers();
      writers.idempotent(1, 1, lab.clock.millis()).to(log, 0);
      writers.transactional(2, 1, lab.clock.millis()).to(log, 0);
      assertThat(log.transactions().activeProducers()).hasSize(2);

      lab.store.delete(Lab.ORDERS);

      assertThat(log.transactions().activeProducers()).isEmpty();
      assertThat(log.view().stable()).isEqualTo(1);
    }
  }

  @Test
  void a_busy_log_of_the_same_name_does_not_keep_it_on_the_heap() throws IOException {
    try (Lab lab = Lab.open(disk, DATA, Map.of())) {
      WeakReference<PartitionLog> deleted = new WeakReference<>(lab.orders());
      lab.store.delete(Lab.ORDERS);
      for (int second = 0; second < 300; second++) {
        Lab.append(lab.orders(), lab.clock.millis(), "a");
        lab.scheduler.advanceMs(1000);
      }

      System.gc();
      assertThat(deleted.get()).isNull();
    }
  }
}
