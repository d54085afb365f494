package io.tidelog.storage.store;

import static io.tidelog.testkit.SimClock.START_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.DiskFullException;
import io.tidelog.record.Compression;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.append.Offer;
import io.tidelog.storage.epoch.EpochEnd;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.log.CommitStatus;
import io.tidelog.storage.log.FencedLogException;
import io.tidelog.storage.log.NoRoomException;
import io.tidelog.storage.loss.LossState;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.TransactionProtocol;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.storage.tools.verify.ReplicaComparison;
import io.tidelog.storage.tools.verify.Verifier;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.storage.txn.Decisions;
import io.tidelog.testkit.CrashSweep;
import io.tidelog.testkit.Sample;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The log of a cluster's node: roles, follower appends, the high watermark and restarts. */
class ReplicaLogTest {
  private static final Path ONE = Path.of("/one");
  private static final Path TWO = Path.of("/two");
  private static final Map<String, String> SMALL = Map.of("segment.bytes", "400");

  private final SimDisk disk = new SimDisk(1);

  private Replica leader(Map<String, String> configs, int batches) throws IOException {
    Replica leader = Replica.open(disk, ONE, configs);
    LogReplica.of(leader.log).becomeLeader(1);
    for (int i = 0; i < batches; i++) {
      Lab.append(leader.log, START_MS, "k" + i % 3 + ":a" + i, "k" + i % 5 + ":b" + i);
    }
    leader.commitAll(1);
    return leader;
  }

  private Replica follower(Map<String, String> configs) throws IOException {
    Replica follower = Replica.open(disk, TWO, configs);
    LogReplica.of(follower.log).becomeFollower(1);
    return follower;
  }

  private static ByteBuffer batch(long baseOffset, int leaderEpoch) {
    ByteBuffer bytes = Lab.batch(Compression.NONE, START_MS, "v" + baseOffset);
    RecordBatch.at(bytes, 0).stampBaseOffset(baseOffset);
    RecordBatch.at(bytes, 0).stampLeaderEpoch(leaderEpoch);
    return bytes;
  }

  private void requireNoFinding(Path... directories) throws IOException {
    for (Path directory : directories) {
      assertThat(Verifier.verify(disk, directory, VerifyOptions.deep()).findings())
          .allMatch(found -> found.kind() == FindingKind.LEFTOVER, "a delayed deletion");
    }
    assertThat(ReplicaComparison.of(disk, List.of(directories)).findings()).isEmpty();
  }

  @Test
  void only_the_leader_of_an_epoch_appends_and_its_waits_end_with_the_epoch() throws IOException {
    try (Replica replica = Replica.open(disk, ONE, Map.of())) {
      assertThatThrownBy(() -> replica.log.append(batch(0, 0), 1, AppendSource.CLIENT))
          .isInstanceOf(FencedLogException.class);
      LogReplica.of(replica.log).becomeLeader(1);
      List<Offer> offers =
          List.of(new Offer(batch(0, 0), 1), new Offer(batch(0, 0), 1), new Offer(batch(0, 0), 0));
      replica.log.appendAll(offers);
      assertThatThrownBy(offers.get(2)::outcome).isInstanceOf(FencedLogException.class);
      LogReplica.of(replica.log).raiseHighWatermark(1, 1);
      assertThat(replica.log.commitStatus(1, 2)).isEqualTo(CommitStatus.PENDING);

      LogReplica.of(replica.log).becomeFollower(2);
      LogReplica.of(replica.log).truncateAsFollower(2, 1);
      LogReplica.of(replica.log).appendAsFollower(2, batch(1, 2));
      LogReplica.of(replica.log).raiseHighWatermark(1, 2);
      assertThat(replica.log.view().highWatermark()).isEqualTo(1);
      replica.commitAll(2);

      assertThat(replica.log.commitStatus(1, 1)).isEqualTo(CommitStatus.COMMITTED);
      assertThat(replica.log.commitStatus(1, 2)).isEqualTo(CommitStatus.FENCED);
      assertThatThrownBy(() -> LogReplica.of(replica.log).appendAsFollower(1, batch(2, 1)))
          .isInstanceOf(FencedLogException.class);
      assertThatThrownBy(() -> LogReplica.of(replica.log).becomeLeader(2))
          .isInstanceOf(FencedLogException.class);
    }
  }

  @Test
  void an_epoch_is_known_from_its_start_and_dropped_if_nothing_was_written() throws IOException {
    try (Replica replica = leader(Map.of(), 2)) {
      assertThat(LogReplica.of(replica.log).becomeLeader(5)).isEqualTo(4);
      assertThat(replica.log.endOfEpoch(3)).isEqualTo(new EpochEnd(1, 4));

      LogReplica.of(replica.log).becomeFollower(6);
      assertThat(replica.log.latestEpoch()).isEqualTo(1);
    }
  }

  @Test
  void a_fetch_of_many_batches_is_one_write_without_its_incomplete_end() throws IOException {
    try (Replica leader = leader(Map.of(), 20);
        Replica follower = follower(Map.of())) {
      LogReplica.of(follower.log).appendAsFollower(1, Lab.bytesAt(leader.log, 0, 1));
      ByteBuffer rest = Lab.bytesAt(leader.log, 2, 1 << 20);
      long changes = disk.changes();

      LogReplica.of(follower.log).appendAsFollower(1, rest.limit(rest.limit() - 1));

      assertThat(disk.changes() - changes).isEqualTo(1);
      assertThat(follower.log.view().end()).isEqualTo(38);
      assertThat(follower.log.view().highWatermark()).isZero();
    }
  }

  @Test
  void a_follower_rejects_a_bad_crc_an_overlap_and_a_later_epoch() throws IOException {
    try (Replica follower = follower(Map.of())) {
      LogReplica.of(follower.log).appendAsFollower(1, batch(0, 1));
      ByteBuffer corrupt = batch(1, 1);
      corrupt.put(corrupt.limit() - 2, (byte) '?');

      for (ByteBuffer bad : List.of(corrupt, batch(0, 1), batch(1, 2))) {
        assertThatThrownBy(() -> LogReplica.of(follower.log).appendAsFollower(1, bad))
            .isInstanceOf(InvalidBatchException.class);
      }
      assertThat(Lab.values(follower.log)).containsExactly("v0");
    }
  }

  @Test
  void a_follower_has_the_leaders_transactions_and_producers() throws IOException {
    try (Replica leader = leader(SMALL, 0);
        Replica follower = follower(SMALL)) {
      Writers writers = new Writers();
      for (int i = 0; i < 8; i++) {
        writers.transactional(i % 2, 2, START_MS).to(leader.log, 1);
        Outcome outcome = i % 3 == 0 ? Outcome.ABORT : Outcome.COMMIT;
        leader.log.appendMarker(writers.end(i % 2, outcome, TransactionProtocol.V1), 1);
      }
      Writers.Sent last = writers.idempotent(9, 1, START_MS);
      last.to(leader.log, 1);
      leader.commitAll(1);

      follower.copy(leader, 1);

      assertThat(follower.bytes()).isEqualTo(leader.bytes());
      assertThat(CommittedReader.all(follower.log))
          .hasSize(11)
          .isEqualTo(CommittedReader.all(leader.log));
      LogReplica.of(follower.log).becomeLeader(2);
      assertThat(last.to(follower.log, 2).duplicate()).isTrue();
    }
    requireNoFinding(ONE, TWO);
  }

  @Test
  void the_copy_of_a_compacted_log_is_valid_and_survives_a_crash() throws IOException {
    Map<String, String> compacted = Map.of("segment.bytes", "400", "cleanup.policy", "compact");
    try (Replica leader = leader(compacted, 30);
        Replica follower = follower(compacted)) {
      leader.store.compactor().compact(Lab.ORDERS);
      leader.scheduler.runDue();
      assertThat(Lab.values(leader.log)).hasSizeLessThan(20);
      follower.copy(leader, 1);
      assertThat(follower.bytes()).isEqualTo(leader.bytes());
    }
    requireNoFinding(ONE, TWO);

    disk.delete(TWO.resolve(".kafka_cleanshutdown"));
    disk.delete(TWO.resolve("recovery-point-offset-checkpoint"));
    try (Replica leader = Replica.open(disk, ONE, compacted);
        Replica follower = follower(compacted)) {
      assertThat(follower.bytes()).isEqualTo(leader.bytes());
      assertThat(LogHealing.of(follower.log).ranges()).isEmpty();
    }
  }

  @Test
  void a_compaction_that_was_planned_before_the_log_started_over_does_not_run() throws IOException {
    Map<String, String> compacted = Map.of("segment.bytes", "400", "cleanup.policy", "compact");
    try (Replica leader = leader(compacted, 30);
        Replica follower = follower(compacted)) {
      follower.copy(leader, 1);
      follower.commitAll(1);
      follower.scheduler.runDue();
      follower.store.compactor().compact(Lab.ORDERS);
      follower.scheduler.runNext();
      assertThat(follower.store.compactor().isRunning(follower.log)).isTrue();

      LogReplica.of(follower.log).restartAt(1, 0);
      for (long offset = 100; offset < 120; offset++) {
        LogReplica.of(follower.log).appendAsFollower(1, batch(offset, 1));
      }
      follower.scheduler.runDue();

      assertThat(LogHealing.of(follower.log).ranges()).isEmpty();
      assertThat(follower.store.compactor().uncleanable()).isEmpty();
      assertThat(follower.store.compactor().isRunning(follower.log)).isFalse();
    }
  }

  @Test
  void replicas_may_differ_by_compaction_and_above_the_high_watermark_only() throws IOException {
    Map<String, String> compacted = Map.of("segment.bytes", "400", "cleanup.policy", "compact");
    try (Replica leader = leader(compacted, 30);
        Replica follower = follower(compacted)) {
      follower.copy(leader, 1);
      leader.store.compactor().compact(Lab.ORDERS);
      leader.scheduler.runDue();
      Lab.append(leader.log, START_MS, "k:mine");
      LogReplica.of(follower.log).appendAsFollower(1, batch(60, 1));
    }
    ReplicaComparison equal = ReplicaComparison.of(disk, List.of(ONE, TWO));
    assertThat(equal.findings()).isEmpty();
    assertThat(equal.batches()).isBetween(2L, 29L);

    try (Replica leader = Replica.open(disk, ONE, compacted);
        Replica follower = follower(compacted)) {
      LogReplica.of(leader.log).becomeLeader(1);
      leader.commitAll(1);
      follower.commitAll(1);
    }
    assertThat(ReplicaComparison.of(disk, List.of(ONE, TWO)).findings())
        .singleElement()
        .satisfies(found -> assertThat(found.kind()).isEqualTo(FindingKind.REPLICAS_DIFFER))
        .satisfies(found -> assertThat(found.offsets().orElseThrow().start()).isEqualTo(60));
  }

  @Test
  void a_gap_wider_than_a_segment_can_hold_starts_a_new_segment() throws IOException {
    long far = 5_000_000_000L;
    Replica follower = follower(Map.of());
    LogReplica.of(follower.log).appendAsFollower(1, batch(0, 1));
    LogReplica.of(follower.log).appendAsFollower(1, batch(far, 1));
    follower.log.flush();

    try (Replica again = Replica.open(disk.crash(1), TWO, Map.of())) {
      assertThat(Lab.values(again.log)).containsExactly("v0", "v" + far);
      assertThat(LogHealing.of(again.log).ranges()).isEmpty();
    }
  }

  @Test
  void an_empty_follower_starts_at_the_batch_that_holds_the_leaders_start() throws IOException {
    try (Replica leader = leader(SMALL, 10);
        Replica follower = follower(SMALL)) {
      leader.log.advanceStart(7);
      LogReplica.of(follower.log).restartAt(1, 7);
      follower.copy(leader, 1);
      assertThat(follower.log.view().start()).isEqualTo(6);
      follower.log.advanceStart(7);
      assertThat(follower.bytes()).isEqualTo(leader.bytes());
    }
    requireNoFinding(ONE, TWO);
  }

  @Test
  void a_nearly_full_disk_postpones_a_restart_or_a_truncation_and_leaves_the_log_open()
      throws IOException {
    try (Replica leader = leader(SMALL, 10);
        Replica follower = follower(SMALL)) {
      follower.copy(leader, 1);
      for (int freeBytes = 0; freeBytes < 100; freeBytes++) {
        disk.limitSpace(freeBytes);
        assertThatThrownBy(() -> LogReplica.of(follower.log).restartAt(1, 1_000_000))
            .isInstanceOf(DiskFullException.class);
        assertThatThrownBy(() -> LogReplica.of(follower.log).truncateAsFollower(1, 3))
            .isInstanceOf(DiskFullException.class);
        assertThat(follower.log.isClosed()).isFalse();
      }

      disk.limitSpace(1 << 30);
      LogReplica.of(follower.log).restartAt(1, 1_000_000);
      assertThat(follower.log.view().start()).isEqualTo(1_000_000);
    }
  }

  @Test
  void a_full_disk_rejects_the_fetch_and_a_later_one_continues() throws IOException {
    try (Replica leader = leader(SMALL, 20);
        Replica follower = follower(SMALL)) {
      disk.limitSpace(500);
      assertThatThrownBy(() -> follower.copy(leader, 1))
          .isInstanceOfAny(DiskFullException.class, NoRoomException.class);
      disk.limitSpace(1 << 30);
      follower.scheduler.advanceMs(10_000);

      follower.copy(leader, 1);
      assertThat(follower.bytes()).isEqualTo(leader.bytes());
    }
    requireNoFinding(ONE, TWO);
  }

  @Test
  void the_checkpointed_high_watermark_holds_back_retention_and_transactions() throws IOException {
    Map<String, String> configs = Map.of("segment.bytes", "400", "retention.bytes", "0");
    Replica leader = leader(configs, 1);
    Writers writers = new Writers();
    writers.transactional(4, 2, START_MS).to(leader.log, 1);
    leader.commitAll(1);
    leader.log.appendMarker(writers.end(4, Outcome.COMMIT, TransactionProtocol.V1), 1);
    leader.scheduler.advanceMs(5_000);

    try (Replica again = Replica.open(disk.restart(1), ONE, configs)) {
      again.store.enforceRetention();
      assertThat(again.log.view().offsets())
          .hasToString("Offsets[start=0, stable=2, highWatermark=4, end=5]");
    }
  }

  @Test
  void a_truncation_below_the_high_watermark_lowers_its_checkpoint() throws IOException {
    try (Replica leader = leader(Map.of(), 3)) {
      assertThat(leader.log.view().highWatermark()).isEqualTo(6);
    }
    Replica replica = Replica.open(disk, ONE, Map.of());
    LogReplica.of(replica.log).becomeFollower(2);
    LogReplica.of(replica.log).truncateAsFollower(2, 2);
    LogReplica.of(replica.log).appendAsFollower(2, batch(2, 2));

    try (Replica again = Replica.open(disk.restart(1), ONE, Map.of())) {
      assertThat(again.log.view().end()).isEqualTo(3);
      assertThat(again.log.view().highWatermark()).isEqualTo(2);
    }
  }

  @ParameterizedTest
  @CsvSource({"COMMIT, 2", "ABORT, 0"})
  void a_replica_counts_as_a_copy_of_an_abort_only_after_a_sync(Outcome outcome, long counted)
      throws IOException {
    try (Replica leader = leader(Map.of(), 0);
        Replica follower = follower(Map.of())) {
      leader.log.transactions().syncDecisions(Decisions.ABORT_MARKERS);
      follower.log.transactions().syncDecisions(Decisions.ABORT_MARKERS);
      leader.log.appendMarker(
          new EndTransactionMarker(7, (short) 0, 0, outcome, TransactionProtocol.V1), 1);
      Lab.append(leader.log, START_MS, "a");
      follower.copy(leader, 1);

      assertThat(leader.log.syncs().durableEnd()).isEqualTo(counted);
      assertThat(follower.log.syncs().durableEnd()).isEqualTo(counted);
      try (Replica killed = Replica.open(disk.snapshot(), TWO, Map.of())) {
        killed.store.syncDecisions(topic -> Optional.of(Decisions.ABORT_MARKERS), true);
        assertThat(killed.log.syncs().durableEnd()).isZero();
      }

      leader.scheduler.runDue();
      Lab.append(leader.log, START_MS, "b");
      assertThat(leader.log.syncs().durableEnd()).isEqualTo(3);
    }
  }

  @Test
  void a_lost_tail_is_judged_by_the_mode_of_the_run_that_crashed() throws IOException {
    Replica cached = Replica.open(disk, ONE, Map.of());
    Replica synced = Replica.inFsyncMode(disk, TWO);
    for (Replica each : List.of(cached, synced)) {
      each.store.brokerEpoch().registeredAs(7);
      LogReplica.of(each.log).becomeLeader(0);
      Lab.append(each.log, START_MS, "never synced");
      each.commitAll(0);
      each.store.saveCheckpoints();
    }

    SimDisk after = disk.worstCrashImage();
    disk.cutPower();

    try (Replica upgraded = Replica.inFsyncMode(after, ONE);
        Replica steppedBack = Replica.open(after, TWO, Map.of())) {
      assertThat(List.of(upgraded, steppedBack))
          .allMatch(each -> LogHealing.of(each.log).end() == LossState.End.TAIL_LOST);
      assertThat(LogHealing.of(upgraded.log).mayLackLastRecords()).isTrue();
      assertThat(LogHealing.of(steppedBack.log).mayLackLastRecords()).isFalse();
    }
  }

  @Test
  void the_broker_epoch_survives_a_crash_only_in_fsync_mode() throws IOException {
    Replica cached = Replica.open(disk, ONE, Map.of());
    Replica synced = Replica.inFsyncMode(disk, TWO);
    cached.store.brokerEpoch().registeredAs(11);
    synced.store.brokerEpoch().registeredAs(12);
    LogReplica.of(synced.log).becomeLeader(1);
    Lab.append(synced.log, START_MS, "a");
    assertThat(synced.log.syncs().durableEnd()).isZero();
    synced.scheduler.runDue();
    assertThat(synced.log.syncs().durableEnd()).isEqualTo(1);
    assertThat(synced.log.view().highWatermark()).isZero();

    SimDisk after = disk.crash(1);
    try (Replica one = Replica.open(after, ONE, Map.of());
        Replica two = Replica.inFsyncMode(after, TWO)) {
      assertThat(one.store.brokerEpoch().previous()).isEqualTo(-1);
      assertThat(two.store.brokerEpoch().previous()).isEqualTo(12);
      assertThat(Lab.values(two.log)).containsExactly("a");
      one.store.brokerEpoch().registeredAs(13);
    }
    try (Replica one = Replica.open(after, ONE, Map.of())) {
      assertThat(one.store.brokerEpoch().previous()).isEqualTo(13);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 100})
  void a_cut_during_a_restart_leaves_a_prefix_or_the_new_log(long offset) throws Exception {
    CrashSweep.<Long>of(
            (cut, acknowledge) -> {
              try (Replica replica = Replica.open(cut, ONE, SMALL)) {
                LogReplica.of(replica.log).becomeFollower(2);
                LogReplica.of(replica.log).restartAt(2, offset);
                acknowledge.accept(offset);
                LogReplica.of(replica.log).appendAsFollower(2, batch(offset, 2));
              }
            })
        .startingWith(empty -> {
          try (Replica replica = Replica.open(empty, ONE, SMALL)) {
            LogReplica.of(replica.log).becomeFollower(1);
            for (int i = 0; i < 14; i++) {
              LogReplica.of(replica.log).appendAsFollower(1, batch(i, 1));
            }
            replica.commitAll(1);
            replica.log.advanceStart(3);
          }
        })
        .sample(Sample.oneIn(4))
        .seeds(2)
        .afterEachCut((after, acknowledged) -> {
          try (Replica replica = Replica.open(after, ONE, SMALL)) {
            long start = replica.log.view().start();
            assertThat(start).isIn(acknowledged.isEmpty() ? List.of(3L, offset) : acknowledged);
            assertThat(LogHealing.of(replica.log).ranges()).isEmpty();
            List<Lab.Entry> entries = Lab.entries(replica.log, 1_000);
            assertThat(entries)
                .hasSize((int) (replica.log.view().end() - start))
                .allMatch(each -> replica.log.epochAt(each.offset()) == (start == 3 ? 1 : 2));
          }
        });
  }
}
