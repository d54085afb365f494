package io.tidelog.storage.store;

import static io.tidelog.testkit.SimClock.START_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.record.Compression;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.ActiveProducer;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.TransactionProtocol;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What a log knows after an unclean shutdown, besides its records. */
class RecoveredStateTest {
  private static final Path DATA = Path.of("/data");
  private static final Map<String, String> COMPACTED = Map.of("cleanup.policy", "compact");

  private final SimDisk disk = new SimDisk(1);
  private final Writers writers = Writers.withKeys();

  private static Path log(long baseOffset) {
    return SegmentFiles.path(DATA.resolve("orders-0"), baseOffset, SegmentFiles.LOG);
  }

  private Replica leader(Map<String, String> configs) throws IOException {
    Replica replica = Replica.open(disk, DATA, configs);
    LogReplica.of(replica.log).becomeLeader(1);
    return replica;
  }

  @Test
  void a_transaction_whose_marker_is_above_the_high_watermark_stays_unstable() throws IOException {
    Replica leader = leader(Map.of());
    writers.transactional(7, 1, START_MS).to(leader.log, 1);
    leader.commitAll(1);
    leader.store.saveCheckpoints();
    leader.log.appendMarker(writers.end(7, Outcome.COMMIT, TransactionProtocol.V1), 1);

    try (Replica recovered = Replica.open(disk.kill(1), DATA, Map.of())) {
      assertThat(recovered.log.view().highWatermark()).isEqualTo(1);
      assertThat(recovered.log.view().stable()).isZero();
    }
  }

  @Test
  void the_header_of_a_corrupt_flushed_batch_makes_no_producer() throws IOException {
    Replica leader = leader(Map.of());
    for (int i = 0; i < 3; i++) {
      writers.idempotent(7, 1, START_MS).to(leader.log, 1);
    }
    leader.log.flush();
    leader.store.saveCheckpoints();
    SimDisk killed = disk.kill(1);
    new Damage(killed).invert(log(0), RecordBatch.PRODUCER_ID_AT + 7);

    try (Replica recovered = Replica.open(killed, DATA, Map.of())) {
      assertThat(LogHealing.of(recovered.log).ranges()).containsExactly(new OffsetRange(0, 1));
      assertThat(recovered.log.transactions().activeProducers())
          .extracting(ActiveProducer::producerId)
          .containsExactly(7L);
    }
  }

  @Test
  void a_compacted_replica_ends_at_an_unflushed_gap_and_keeps_a_copy_of_the_rest()
      throws IOException {
    Replica leader = leader(COMPACTED);
    writers.plain(1, START_MS).to(leader.log, 1);
    long oneBatch = leader.log.sizeBytes();
    writers.plain(1, START_MS).to(leader.log, 1);
    leader.log.rollIfNotEmpty();
    writers.plain(1, START_MS).to(leader.log, 1);
    SimDisk killed = disk.kill(1);
    new Damage(killed).cut(log(0), oneBatch);

    try (Replica recovered = Replica.open(killed, DATA, COMPACTED)) {
      assertThat(recovered.log.view().end()).isEqualTo(1);
      assertThat(killed.list(log(0).getParent())).anyMatch(name -> name.endsWith(".cut"));
    }
  }

  @Test
  void a_leader_epoch_whose_batches_are_compacted_away_is_still_known() throws IOException {
    Lab lab = Lab.open(disk, DATA, COMPACTED);
    for (int epoch = 0; epoch < 3; epoch++) {
      lab.orders().append(Lab.batch(Compression.NONE, START_MS, "a:1"), epoch, AppendSource.CLIENT);
    }
    lab.orders().rollIfNotEmpty();
    lab.compact();
    lab.store.saveCheckpoints();
    assertThat(Lab.values(lab.orders())).hasSize(1);

    try (Lab recovered = Lab.open(disk.kill(1), DATA, COMPACTED)) {
      assertThat(recovered.orders().epochAt(1)).isEqualTo(1);
    }
  }

  @Test
  void an_emptied_last_segment_still_hides_the_records_that_it_aborted() throws IOException {
    try (Lab lab = Lab.open(disk, DATA, Map.of())) {
      PartitionLog log = lab.orders();
      writers.plain(1, START_MS).to(log, 0);
      writers.transactional(7, 1, START_MS).to(log, 0);
      log.rollIfNotEmpty();
      log.appendMarker(writers.end(7, Outcome.ABORT, TransactionProtocol.V1), 0);
    }
    new Damage(disk).cut(log(2), 0);

    for (int startup = 0; startup < 2; startup++) {
      try (Lab lab = Lab.open(disk, DATA, Map.of()).harmed()) {
        assertThat(lab.orders().view().stable()).isEqualTo(3);
        assertThat(CommittedReader.all(lab.orders())).containsOnlyKeys(0L);
      }
    }
  }
}
