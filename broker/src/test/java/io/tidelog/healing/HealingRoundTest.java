package io.tidelog.healing;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.SourceId;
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
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A follower with ten offsets lacks 0 to 3, and 6 and 7. */
class HealingRoundTest {
  private static final int EPOCH = 1;
  private static final int END = 10;
  private static final OffsetRange FIRST = new OffsetRange(0, 4);
  private static final OffsetRange SECOND = new OffsetRange(6, 8);

  private LogStore store;
  private PartitionLog log;

  private record Source(SourceId id, LongFunction<PartitionData> responses, List<Long> asked)
      implements RestoreSource {
    @Override
    public CompletableFuture<PartitionData> fetch(long offset, boolean wantsMarkers) {
      asked.add(offset);
      return CompletableFuture.completedFuture(responses.apply(offset));
    }
  }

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
    log = store.create(new TopicPartition("orders", 0), new TopicId(7, 7), LogSettings.DEFAULTS);
    LogHealing.of(log).setSole(false);
    LogReplica.of(log).becomeFollower(EPOCH);
    for (OffsetRange lost : List.of(FIRST, SECOND)) {
      LogReplica.of(log).skipLostAsFollower(EPOCH, EPOCH, lost.end());
      LogReplica.of(log).appendAsFollower(EPOCH, batch(lost.end()));
      LogReplica.of(log).appendAsFollower(EPOCH, batch(lost.end() + 1));
    }
    LogReplica.of(log).raiseHighWatermark(EPOCH, END);
  }

  @AfterEach
  void close() throws IOException {
    store.close();
  }

  private static ByteBuffer batch(long offset) {
    return MemoryRecords.withRecords(
            offset, Compression.NONE, EPOCH, new SimpleRecord(1, new byte[1]))
        .buffer();
  }

  private static PartitionData with(ByteBuffer batch) {
    return new PartitionData()
        .setRecords(MemoryRecords.readableRecords(batch))
        .setHighWatermark(END);
  }

  private static PartitionData complete(long offset) {
    return with(batch(offset));
  }

  private static Source replica(int brokerId, LongFunction<PartitionData> responses) {
    return new Source(new SourceId.Replica(brokerId), responses, new ArrayList<>());
  }

  private static Source copy(SourceId.Copy id, LongFunction<PartitionData> responses) {
    return new Source(id, responses, new ArrayList<>());
  }

  private HealingRound restoreFrom(RestoreSource... sources) throws IOException {
    HealingRound round = new HealingRound(log, List.of(sources));
    assertThat(round.restore()).isCompleted();
    return round;
  }

  @Test
  void each_source_supplies_what_it_has_of_every_range() throws IOException {
    HealingRound round =
        restoreFrom(
            replica(2, offset -> offset < 2 ? RestoreSource.lacking(2) : complete(offset)),
            replica(3, offset -> offset < 2 ? complete(offset) : RestoreSource.lacking(END)));

    assertThat(LogHealing.of(log).ranges()).isEmpty();
    assertThat(log.view().start()).isZero();
    assertThat(round.undecided()).isEmpty();
  }

  @Test
  void only_a_replica_that_reports_the_loss_counts_as_lacking_the_records() throws IOException {
    List<Source> silent =
        List.of(
            replica(2, offset -> null),
            replica(
                3, offset -> new PartitionData().setErrorCode(Errors.KAFKA_STORAGE_ERROR.code())),
            replica(4, offset -> new PartitionData().setPreferredReadReplica(2)));

    HealingRound round =
        restoreFrom(
            silent.get(0),
            silent.get(1),
            silent.get(2),
            replica(5, offset -> RestoreSource.lacking(END)));

    assertThat(round.undecided()).isEqualTo(silent.stream().map(Source::id).toList());
    assertThat(silent).allSatisfy(source -> assertThat(source.asked).hasSize(1));
    assertThat(LogHealing.of(log).ranges()).containsExactly(FIRST, SECOND);
    assertThat(log.view().start()).isZero();
  }

  @Test
  void a_stored_copy_stays_undecided_until_it_has_reported_all_that_is_lost() throws IOException {
    HealingRound round = restoreFrom(replica(2, offset -> with(ByteBuffer.allocate(0))));
    Source backup =
        copy(
            SourceId.Copy.BACKUP,
            offset -> offset < 4 ? RestoreSource.lacking(4) : with(ByteBuffer.allocate(0)));
    Source remote = copy(SourceId.Copy.REMOTE_STORE, offset -> RestoreSource.lacking(END));

    assertThat(round.restoreFrom(List.of(backup, remote), EPOCH)).isCompleted();

    assertThat(round.silent()).isEmpty();
    assertThat(round.undecided()).containsExactly(backup.id());
  }

  @Test
  void a_corrupt_response_leaves_the_ranges_to_the_next_source() throws IOException {
    Source corrupt = replica(2, offset -> with(batch(offset).put(62, (byte) 99)));

    restoreFrom(corrupt, replica(3, HealingRoundTest::complete));

    assertThat(corrupt.asked).containsExactly(FIRST.start(), SECOND.start());
    assertThat(LogHealing.of(log).ranges()).isEmpty();
  }

  @Test
  void lost_first_offsets_that_a_source_has_deleted_are_deleted_here_too() throws IOException {
    PartitionData deleted = new PartitionData().setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code());
    new LostRangeTag(3, -1).addTo(deleted);

    restoreFrom(replica(2, offset -> offset < 3 ? deleted : complete(offset)));

    assertThat(log.view().start()).isEqualTo(3);
    assertThat(LogHealing.of(log).ranges()).isEmpty();
  }

  @Test
  void only_the_named_offsets_are_given_up() throws IOException {
    List<OffsetRange> named = List.of(new OffsetRange(1, 3), new OffsetRange(4, 6));

    assertThat(restoreFrom().giveUp(named)).containsExactly(new OffsetRange(1, 3));

    assertThat(LogHealing.of(log).ranges())
        .containsExactly(new OffsetRange(0, 1), new OffsetRange(3, 4), SECOND);
  }
}
