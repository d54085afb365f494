package io.tidelog.storage.store;

import static io.tidelog.testkit.SimClock.START_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.heal.DoubtedTransaction;
import io.tidelog.storage.heal.DoubtedTransaction.LostMarker;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Only a transaction that was open at a crash can have lost its marker with the log's tail. */
class CrashedTransactionTest {
  private static final Path DATA = Path.of("/data");

  @Test
  void a_log_remembers_that_through_a_clean_restart() throws IOException {
    SimDisk disk = new SimDisk(1);
    disk.createDirectories(DATA);
    Writers writers = new Writers();
    SimDisk killed;
    try (Lab lab = Lab.open(disk, DATA, Map.of())) {
      writers.transactional(1, 1, START_MS).to(lab.orders(), 0);
      killed = disk.snapshot();
    }
    try (Lab lab = Lab.open(disk, DATA, Map.of())) {
      assertThat(doubts(lab)).isEqualTo(Map.of(1L, false));
    }

    try (Lab lab = Lab.open(killed, DATA, Map.of())) {
      assertThat(doubts(lab)).isEqualTo(Map.of(1L, true));
      writers.transactional(2, 1, START_MS).to(lab.orders(), 0);
    }
    try (Lab lab = Lab.open(killed, DATA, Map.of())) {
      assertThat(doubts(lab)).isEqualTo(Map.of(1L, true, 2L, false));
    }
  }

  /** By producer id, whether its transaction may have lost a tail. */
  private static Map<Long, Boolean> doubts(Lab lab) {
    Map<Long, Boolean> doubts = new TreeMap<>();
    lab.store.resolveTransactionsWith((DoubtedTransaction open) ->
        doubts.put(open.producer().producerId(), open.lostMarker() == LostMarker.ANY));
    return doubts;
  }
}
