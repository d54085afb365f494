package io.tidelog.healing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.replication.Leader;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.storage.view.OffsetOutOfRangeException;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData.EpochEndOffset;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An empty replica is elected in epoch 5, and asks the others. */
class EndSearchTest {
  private static final int EPOCH = 5;

  private final List<PartitionLog> others = new ArrayList<>();
  private LogStore store;
  private PartitionLog elected;

  @BeforeEach
  void open() throws IOException {
    store =
        LogStore.open(
            List.of(Path.of("/data")),
            StoreSettings.DEFAULTS.withReservedBytes(0).inCluster(),
            new Surroundings(
                new SimDisk(1),
                InstantSource.fixed(Instant.EPOCH),
                new SplittableRandom(1),
                ThreadScheduler.start(1, (sentence, cause) -> {}),
                StoreEvents.SILENT));
    elected = create("elected");
    LogHealing.of(elected).doubtEnd();
  }

  @AfterEach
  void close() throws IOException {
    store.close();
  }

  private PartitionLog create(String topic) throws IOException {
    return store.create(
        new TopicPartition(topic, 0), new TopicId(7, topic.hashCode()), LogSettings.DEFAULTS);
  }

  /** Adds a replica with one record of each of these leader epochs. */
  private PartitionLog other(long highWatermark, int... epochs) throws IOException {
    PartitionLog log = create("other" + others.size());
    LogReplica.of(log).becomeFollower(EPOCH);
    for (int offset = 0; offset < epochs.length; offset++) {
      SimpleRecord record = new SimpleRecord(1, new byte[1]);
      LogReplica.of(log)
          .appendAsFollower(
              EPOCH,
              MemoryRecords.withRecords(offset, Compression.NONE, epochs[offset], record).buffer());
    }
    LogReplica.of(log).raiseHighWatermark(EPOCH, highWatermark);
    others.add(log);
    return log;
  }

  private static PartitionData probe(PartitionLog log, int epoch) {
    PartitionData data =
        new PartitionData()
            .setHighWatermark(log.view().highWatermark())
            .setLogStartOffset(log.view().start());
    try {
      var end = Leader.diverging(log, epoch, Long.MAX_VALUE);
      data.setDivergingEpoch(
          new EpochEndOffset().setEpoch(end.epoch()).setEndOffset(end.endOffset()));
    } catch (OffsetOutOfRangeException e) {
      return data.setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code());
    }
    LostRangeTag tag = LostRangeTag.ofOpenEnd(log);
    if (tag != null) {
      tag.addTo(data);
    }
    return data;
  }

  private CompletableFuture<OffsetRange> search(LongFunction<PartitionData> responses)
      throws IOException {
    return ask(responses).settle();
  }

  private EndSearch ask(LongFunction<PartitionData> responses) {
    ReplicaReader reader =
        new ReplicaReader() {
          @Override
          public CompletableFuture<PartitionData> fetch(
              int replicaId, long offset, boolean wantsMarkers) {
            return CompletableFuture.completedFuture(responses.apply(offset));
          }

          @Override
          public CompletableFuture<PartitionData> endOfEpoch(int replicaId, int leaderEpoch) {
            return CompletableFuture.completedFuture(probe(others.get(replicaId), leaderEpoch));
          }
        };
    EndSearch search = new EndSearch(elected, reader, EPOCH);
    assertThat(search.ask(IntStream.range(0, others.size()).boxed().toList()).join()).isEmpty();
    return search;
  }

  /** The leader epoch of each offset afterwards. */
  private List<Integer> settle() throws IOException {
    OffsetRange gained =
        search(
                offset -> {
                  throw new AssertionError("A damaged replica restores its records later");
                })
            .join();
    assertThat(LogHealing.of(elected).ranges()).containsExactly(new OffsetRange(0, gained.end()));
    return IntStream.range(0, (int) gained.end()).mapToObj(elected::epochAt).toList();
  }

  private static PartitionData batchAt(long offset, int epoch) {
    return new PartitionData()
        .setRecords(
            MemoryRecords.withRecords(
                offset, Compression.NONE, epoch, new SimpleRecord(1, new byte[1])));
  }

  @Test
  void the_log_does_not_end_below_the_start_of_a_replica_that_retention_has_emptied()
      throws IOException {
    other(2, 1, 2);
    other(4, 1, 1, 1, 1).dropSegmentsBelow(4);
    assertThat(settle()).hasSize(4);
  }

  @Test
  void retention_keeps_a_tail_until_its_replica_has_followed_a_leader() throws IOException {
    PartitionLog log = create("expired");
    log.apply(LogSettings.of(Map.of("retention.bytes", "0")));
    LogReplica.of(log).becomeFollower(EPOCH);
    LogReplica.of(log).appendAsFollower(EPOCH, ((MemoryRecords) batchAt(0, 1).records()).buffer());
    LogReplica.of(log).raiseHighWatermarkSoon(EPOCH, 1); // As a checkpoint does at startup.
    store.enforceRetention(log);
    assertThat(log.view().start()).isZero();

    LogReplica.of(log).raiseHighWatermark(EPOCH, 1);
    store.enforceRetention(log);
    assertThat(log.view().start()).isEqualTo(1);
  }

  @Test
  void an_undamaged_replica_has_no_lost_range_when_its_source_stops_halfway() throws IOException {
    LogHealing.of(elected).endIsKnown();
    other(3, 1, 1, 1);

    assertThat(search(offset -> offset < 2 ? batchAt(offset, 1) : null)).isCompletedExceptionally();
    assertThat(elected.view().end()).isEqualTo(2);
    assertThat(LogHealing.of(elected).ranges()).isEmpty();

    assertThat(search(offset -> batchAt(offset, 1)).join()).isEqualTo(new OffsetRange(2, 3));
    assertThat(LogHealing.of(elected).ranges()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"2, 1", "1, 2"})
  void a_batch_after_a_gap_or_of_another_epoch_is_left_to_healing(long base, int epoch)
      throws IOException {
    LogHealing.of(elected).endIsKnown();
    other(3, 1, 1, 1);

    search(offset -> offset == 0 ? batchAt(0, 1) : batchAt(base, epoch)).join();
    assertThat(LogHealing.of(elected).ranges()).containsExactly(new OffsetRange(1, 3));
  }

  @ParameterizedTest
  @CsvSource({
    "1, 2, false, 1",
    "1, 1, false, 2",
    "1, 1, true, 1",
    "2, 2, false, 2",
    "2, 2, true, 1",
    "2, 1, true, 1"
  })
  void an_uncommitted_end_yields_to_a_committed_later_epoch_and_any_end_after_a_forced_election(
      long ownHighWatermark, long otherHighWatermark, boolean isForced, long end)
      throws IOException {
    LogHealing.of(elected).endIsKnown();
    LogReplica.of(elected).becomeFollower(1);
    for (int offset = 0; offset < 2; offset++) {
      LogReplica.of(elected)
          .appendAsFollower(1, ((MemoryRecords) batchAt(offset, 1).records()).buffer());
    }
    LogReplica.of(elected).raiseHighWatermark(1, ownHighWatermark);
    LogReplica.of(elected).resign();
    other(otherHighWatermark, 1, 3, 3);

    assertThat(ask(offset -> null).truncateDiverged(isForced)).isEqualTo(end == 1);
    assertThat(elected.view().end()).isEqualTo(end);
    assertThat(LogLosses.of(elected).hasRestarted()).isEqualTo(end < ownHighWatermark);
    assertThat(search(offset -> batchAt(offset, 3)).join().end()).isEqualTo(end == 1 ? 3 : 2);
  }

  private void electWith(int... epochs) throws IOException {
    elected = create("undamaged");
    LogReplica.of(elected).becomeFollower(3);
    for (int offset = 0; offset < epochs.length; offset++) {
      LogReplica.of(elected)
          .appendAsFollower(
              3, ((MemoryRecords) batchAt(offset, epochs[offset]).records()).buffer());
    }
    LogReplica.of(elected).resign();
  }

  @Test
  void a_forced_election_keeps_an_end_that_another_replica_knows_as_committed() throws IOException {
    electWith(1, 1);
    other(1, 1, 3);
    other(2, 1, 1);

    assertThat(ask(offset -> null).truncateDiverged(true)).isFalse();
  }

  @Test
  void an_epoch_that_a_longer_log_never_had_yields_to_its_committed_records() throws IOException {
    electWith(1, 2);
    other(4, 1, 1, 1, 3);

    assertThat(ask(offset -> null).truncateDiverged(false)).isTrue();
    assertThat(elected.view().end()).isOne();
  }

  /** The logs are the leader epochs of their records. An offset of -1 stands for no loss. */
  @ParameterizedTest
  @CsvSource({
    "1, 112, 3, 113, 2", // It copies the tail.
    "1, 1111, 4, 113, 2",
    "112, 112, 3, 113, 2", // It has the tail.
    "11, 11, 2, 13, 1",
    "1, 112, 2, 113, -1", // The later epoch wins.
    "112, 112, 2, 113, -1", // Nobody knows either as committed.
    "1, 113, 3, 112, -1", // An earlier epoch yields.
    "113, 113, 3, 1122, -1",
    "1, 1114, 4, 113, -1", // The leader of epoch 4 has chosen.
    "111, 1114, 4, 113, -1",
    "1, 11, 2, 113, -1" // There is only one history.
  })
  void a_loss_is_recorded_only_where_a_high_watermark_overrules_the_latest_epoch(
      String own, String witness, long highWatermark, String rival, long lostFrom)
      throws IOException {
    electWith(epochsOf(own));
    other(highWatermark, epochsOf(witness));
    other(1, epochsOf(rival));

    // The source stops, so the record cannot depend on the copy.
    CompletableFuture<OffsetRange> unused = search(offset -> null);
    assertThat(LogLosses.of(elected).restartedAt().orElse(-1)).isEqualTo(lostFrom);
  }

  private static int[] epochsOf(String digits) {
    return digits.chars().map(Character::getNumericValue).toArray();
  }

  @Test
  void a_later_epoch_wins_over_a_longer_log() throws IOException {
    other(1, 0, 0, 0, 0);
    other(1, 0, 1);

    assertThat(settle()).containsExactly(0, 1);
  }

  @Test
  void a_high_watermark_wins_over_a_later_epoch() throws IOException {
    other(1, 0, 1);
    other(3, 0, 0, 0, 0);

    assertThat(settle()).containsExactly(0, 0, 0, 0);
  }

  @Test
  void the_elected_replicas_own_high_watermark_wins_over_a_later_epoch() throws IOException {
    LogHealing.of(elected).endIsKnown();
    LogReplica.of(elected).becomeFollower(4);
    LogReplica.of(elected).skipLostAsFollower(4, 1, 3);
    LogReplica.of(elected).raiseHighWatermark(4, 3);
    LogReplica.of(elected).resign();
    other(1, 1, 2);
    other(1, 1, 1, 1);

    assertThat(settle()).containsExactly(1, 1, 1);
  }

  @Test
  void the_elected_replicas_own_later_epoch_wins_over_a_longer_uncommitted_log()
      throws IOException {
    LogHealing.of(elected).endIsKnown();
    LogReplica.of(elected).becomeFollower(4);
    LogReplica.of(elected).skipLostAsFollower(4, 2, 2);
    LogReplica.of(elected).resign();
    other(0, 1, 1, 1);

    assertThat(settle()).containsExactly(2, 2);
  }

  @Test
  void a_fetch_at_the_log_start_offset_has_not_diverged_and_one_below_it_is_out_of_range()
      throws IOException {
    PartitionLog log = other(3, 1, 1, 1);
    log.advanceStart(2);

    assertThat(Leader.diverging(log, 1, 2)).isNull();
    assertThatThrownBy(() -> Leader.diverging(log, 1, 1))
        .isInstanceOf(OffsetOutOfRangeException.class);
  }

  @Test
  void a_replica_that_guesses_its_epochs_only_shows_how_many_offsets_may_be_committed()
      throws IOException {
    other(1, 0, 1);
    LogHealing.of(other(0, 0, 0, 0, 0)).doubtEnd();

    assertThat(settle()).containsExactly(0, 1, 1, 1);
  }
}
