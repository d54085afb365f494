package io.tidelog.storage.store;

import static io.tidelog.testkit.SimClock.START_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.heal.RangeRestore.Method;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.TransactionProtocol;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A follower has built its snapshots and transaction indexes without batches that it gets later.
 */
class RestoredStateTest {
  private static final Path DATA = Path.of("/data");
  private static final Map<String, String> TWO_BATCHES = Map.of("segment.bytes", "160");

  private final SimDisk disk = new SimDisk(2);
  private Replica leader;
  private Writers.Sent retried;

  @BeforeEach
  void write() throws IOException {
    leader = Replica.open(new SimDisk(1), DATA, TWO_BATCHES);
    LogReplica.of(leader.log).becomeLeader(1);
    Writers writers = new Writers();
    retried = writers.idempotent(10, 1, START_MS);
    writers.idempotent(11, 1, START_MS).to(leader.log, 1);
    writers.idempotent(11, 1, START_MS).to(leader.log, 1); // 1: its producer's last batch
    retried.to(leader.log, 1); // 2
    writers.idempotent(10, 1, START_MS).to(leader.log, 1);
    writers.idempotent(12, 1, START_MS).to(leader.log, 1); // 4: its producer's only batch
    writers.transactional(0, 1, START_MS).to(leader.log, 1); // 5: aborted at 12
    writers.transactional(1, 1, START_MS).to(leader.log, 1);
    leader.log.appendMarker(writers.end(1, Outcome.COMMIT, TransactionProtocol.V1), 1); // 7
    for (int i = 0; i < 4; i++) {
      writers.plain(1, START_MS).to(leader.log, 1);
    }
    leader.log.appendMarker(writers.end(0, Outcome.ABORT, TransactionProtocol.V1), 1);
    for (int i = 0; i < 3; i++) {
      writers.plain(1, START_MS).to(leader.log, 1);
    }
    leader.commitAll(1);
  }

  @AfterEach
  void close() throws IOException {
    leader.close();
  }

  /** The follower has restarted, so it also has a snapshot at its end. */
  private Replica followerWithout(List<Long> offsets) throws IOException {
    try (Replica follower = Replica.open(disk, DATA, TWO_BATCHES)) {
      LogReplica.of(follower.log).becomeFollower(1);
      for (long offset = 0; offset < leader.log.view().end(); offset++) {
        if (offsets.contains(offset)) {
          LogReplica.of(follower.log).skipLostAsFollower(1, 1, offset + 1);
        } else {
          LogReplica.of(follower.log).appendAsFollower(1, Lab.bytesAt(leader.log, offset, 1));
        }
      }
      follower.commitAll(1);
    }
    return Replica.open(disk, DATA, TWO_BATCHES);
  }

  private void restore(Replica follower, long offset) throws IOException {
    assertThat(follower.restoreFrom(leader, new OffsetRange(offset, offset + 1), Method.COMPLETE))
        .isTrue();
  }

  private void assertIsLikeTheLeader(Replica follower) throws IOException {
    assertThat(follower.log.view().offsets()).isEqualTo(leader.log.view().offsets());
    assertThat(CommittedReader.all(follower.log)).isEqualTo(CommittedReader.all(leader.log));
    assertThat(follower.log.transactions().activeProducers())
        .containsExactlyInAnyOrderElementsOf(leader.log.transactions().activeProducers());
  }

  @ParameterizedTest
  @CsvSource({"1,", "4,", "5,", "7,", "12,", "1, 7", "7, 1", "5, 12", "12, 5"})
  void the_producers_and_the_aborts_are_right_also_after_a_power_cut(long first, Long second)
      throws IOException {
    List<Long> offsets = second == null ? List.of(first) : List.of(first, second);
    try (Replica follower = followerWithout(offsets)) {
      for (long offset : offsets) {
        restore(follower, offset);
      }
      assertIsLikeTheLeader(follower);

      try (Replica crashed = Replica.open(disk.worstCrashImage(), DATA, TWO_BATCHES)) {
        assertIsLikeTheLeader(crashed);
        assertThat(crashed.events).noneMatch(event -> event.contains("snapshot"));
      }
    }
  }

  @Test
  void the_retry_of_a_restored_batch_is_a_duplicate() throws IOException {
    try (Replica follower = followerWithout(List.of(2L))) {
      restore(follower, 2);
      LogReplica.of(follower.log).becomeLeader(2);

      assertThat(follower.log.append(retried.copy(), 2, AppendSource.CLIENT).lastOffset())
          .isEqualTo(2);
    }
  }
}
