package io.tidelog.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.tidelog.disk.DiskFile;
import io.tidelog.healing.LostRangeTag;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.heal.RangeRestore;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A follower has offsets 0 to 5 of epoch 1, and 1 to 3 are corrupt. */
class FollowerTest {
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);
  private static final int END = 6;
  private static final long STALE_HIGH_WATERMARK = 2;

  private final SimDisk disk = new SimDisk(1);
  private final SimClock clock = new SimClock();
  private LogStore store;
  private PartitionLog log;
  private Follower follower;
  private int valueBytes = 100;
  private long leaderHighWatermark = 100;

  @BeforeEach
  void corruptThreeBatches() throws IOException {
    open();
    log = store.create(PARTITION, new TopicId(7, 8), LogSettings.DEFAULTS);
    follower = Follower.begin(log, 1);
    for (int offset = 0; offset < END; offset++) {
      respond(offset, 1);
    }
    store.close();
    int size = batch(0, 1).sizeInBytes();
    try (DiskFile file = disk.open(SegmentFiles.path(log.directory(), 0, SegmentFiles.LOG))) {
      file.write(ByteBuffer.allocate(3 * size), size);
    }
    open();
    log = store.find(PARTITION).orElseThrow();
    assertThat(catchThrowable(() -> read(1))).isNotNull();
    assertThat(LogHealing.of(log).ranges()).containsExactly(new OffsetRange(1, 4));
    follower = Follower.begin(log, 2);
  }

  @AfterEach
  void closeStore() throws IOException {
    follower.close();
    store.close();
  }

  @Test
  void it_does_not_claim_a_lost_range_that_the_leader_may_have() throws IOException {
    LogReplica.of(log).raiseHighWatermark(2, END);
    assertThat(follower.fetchOffset()).isEqualTo(1);
    assertThat(follower.onFetch(1, response(batch(1, 1)))).isEqualTo(Follower.Next.BACK_OFF);

    LogHealing.of(log).searched(new LogHealing.Search(LogHealing.of(log).ranges(), List.of(), 1));
    assertThat(follower.fetchOffset()).as("only an earlier leader lacked it").isEqualTo(1);
    LogHealing.of(log).searched(new LogHealing.Search(LogHealing.of(log).ranges(), List.of(), 2));
    assertThat(follower.fetchOffset()).isEqualTo(END);
  }

  @Test
  void a_member_of_the_isr_stops_only_for_lost_offsets_that_are_not_committed() {
    follower.setInIsr(true);
    assertThat(follower.fetchOffset()).isEqualTo(1);
    LogReplica.of(log).raiseHighWatermark(2, 4);
    assertThat(follower.fetchOffset()).isEqualTo(END);
  }

  @Test
  void an_empty_response_does_not_show_that_it_has_all_committed_records() throws IOException {
    restore();
    LogHealing.of(log).doubtEnd();

    follower.onFetch(END, response(MemoryRecords.EMPTY));
    follower.sync();
    assertThat(LogHealing.of(log).isEndUnknown()).isTrue();

    respond(END, 2);
    assertThat(LogHealing.of(log).isEndUnknown()).isFalse();
  }

  @Test
  void offsets_that_the_leader_has_lost_become_missing_here() throws IOException {
    restore();
    FetchResponseData.PartitionData lost =
        response(MemoryRecords.EMPTY).setErrorCode(Errors.CORRUPT_MESSAGE.code());
    assertThat(follower.onFetch(END, lost)).isEqualTo(Follower.Next.BACK_OFF);

    new LostRangeTag(END + 10, 2).addTo(lost);
    assertThat(follower.onFetch(END, lost)).isEqualTo(Follower.Next.FETCH);
    store.close();
    open();
    log = store.find(PARTITION).orElseThrow();

    assertThat(LogHealing.of(log).ranges()).containsExactly(new OffsetRange(END, END + 10));
    assertThat(log.epochAt(END)).isEqualTo(2);
    assertThat(LogHealing.of(log).isEndUnknown()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_lost_tail_is_forgotten_only_if_it_is_not_committed(boolean isCommitted)
      throws IOException {
    restore();
    assertThat(follower.fetchOffset()).isEqualTo(END);
    LogReplica.of(log).skipLostAsFollower(2, 1, END + 3);

    assertThat(follower.fetchOffset()).as("it withdraws no claim by asking").isEqualTo(END);
    follower.onFetch(
        follower.fetchOffset(),
        response(MemoryRecords.EMPTY).setHighWatermark(isCommitted ? END + 1 : END));

    assertThat(log.view().end()).isEqualTo(isCommitted ? END + 3 : END);
    assertThat(LogHealing.of(log).ranges()).hasSize(isCommitted ? 1 : 0);
    assertThat(LogHealing.of(log).isEndUnknown()).isEqualTo(!isCommitted);
  }

  @ParameterizedTest
  @CsvSource({"6, 6, true", "7, 6, false", "6, 7, false"})
  void before_it_can_join_the_isr_it_drops_a_lost_tail_that_the_leader_lacks(
      long leadersEndOfEpoch, long highWatermark, boolean drops) throws IOException {
    assertThat(follower.fetchOffset()).as("an earlier fetch").isEqualTo(1);
    restore();
    LogReplica.of(log).skipLostAsFollower(2, 1, END + 3);

    assertThat(follower.fetchOffset()).as("no leader counts it").isEqualTo(Long.MAX_VALUE);
    assertThat(follower.lastFetchedEpoch()).isEqualTo(1);
    follower.onFetch(
        Long.MAX_VALUE,
        response(MemoryRecords.EMPTY)
            .setDivergingEpoch(
                new FetchResponseData.EpochEndOffset().setEpoch(1).setEndOffset(leadersEndOfEpoch))
            .setHighWatermark(highWatermark));

    assertThat(log.view().end()).isEqualTo(drops ? END : END + 3);
    assertThat(LogHealing.of(log).isEndUnknown()).isEqualTo(drops);
    assertThat(follower.fetchOffset()).isEqualTo(END);
  }

  @Test
  void it_keeps_a_lost_tail_and_fetches_if_the_leader_does_not_know_its_epoch() throws IOException {
    restore();
    LogReplica.of(log).skipLostAsFollower(2, 1, END + 3);

    follower.onFetch(
        follower.fetchOffset(),
        response(MemoryRecords.EMPTY).setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code()));

    assertThat(LogHealing.of(log).ranges()).containsExactly(new OffsetRange(END, END + 3));
    assertThat(follower.fetchOffset()).isEqualTo(END);
  }

  @Test
  void a_new_copy_of_a_compacted_log_starts_again_if_it_takes_too_long_but_not_for_ever()
      throws IOException {
    followCompacted();
    respond(0, 1);
    clock.advanceMs(999);
    assertThat(copy(2)).isEqualTo(3);

    for (int restarts = 0; restarts < 4; restarts++) {
      clock.advanceMs(1000);
      assertThat(copy(5)).as("after %d restarts", restarts).isZero();
      respond(0, 1);
    }
    clock.advanceMs(1000);
    assertThat(copy(5)).isEqualTo(6);
  }

  @Test
  void a_new_copy_of_a_compacted_log_does_not_continue_with_another_leader() throws IOException {
    followCompacted();
    respond(0, 1);
    follower.close();
    follower = Follower.begin(log, 2);

    assertThat(copy(2)).isZero();
  }

  @Test
  void a_stale_log_is_copied_again_although_the_leaders_high_watermark_has_gone_back()
      throws IOException {
    followCompacted();
    respond(0, 1);
    clock.advanceMs(1000);
    leaderHighWatermark = 0;

    assertThat(copy(2)).isZero();
  }

  @Test
  void a_copy_above_a_low_high_watermark_starts_over_only_four_times() throws IOException {
    followCompacted();
    leaderHighWatermark = 1;
    for (int restarts = 0; restarts <= 4; restarts++) {
      follower.onFetch(0, response(batch(0, 1)).setHighWatermark(leaderHighWatermark));
      clock.advanceMs(1000);
      assertThat(copy(5) == 0).isEqualTo(restarts < 4);
    }
  }

  @Test
  void a_log_that_has_compacted_for_a_lost_tail_is_checked_and_copied_again() throws IOException {
    followCompacted();
    for (long offset : new long[] {0, 2, 3, 4}) {
      assertThat(copy(offset)).isEqualTo(offset + 1);
    }
    log.rollIfNotEmpty();
    FetchResponseData.PartitionData diverging = new FetchResponseData.PartitionData();
    diverging.divergingEpoch().setEpoch(1).setEndOffset(3);

    follower.onFetch(follower.fetchOffset(), diverging);

    for (long offset : new long[] {0, 2}) {
      assertThat(log.view().end()).isEqualTo(5);
      assertThat(follower.fetchOffset()).isLessThanOrEqualTo(offset);
      follower.onFetch(follower.fetchOffset(), response(batch(offset, 1)));
    }
    assertThat(log.view().end()).isZero();
    assertThat(copy(0)).isEqualTo(1);
  }

  /** Compaction may have removed an earlier value in favor of the record that it committed. */
  @Test
  void a_compacted_log_is_copied_again_if_it_loses_a_committed_marker() throws IOException {
    followCompacted();
    copy(0);
    copy(2);
    SimpleRecord record = new SimpleRecord(1, new byte[1], new byte[1]);
    MemoryRecords data =
        MemoryRecords.withTransactionalRecords(3, Compression.NONE, 7, (short) 0, 0, 1, record);
    follower.onFetch(follower.fetchOffset(), response(data));
    log.rollIfNotEmpty();
    var commit = new EndTransactionMarker(ControlRecordType.COMMIT, 0);
    MemoryRecords marker = MemoryRecords.withEndTransactionMarker(4, 1, 1, 7, (short) 0, commit);
    follower.onFetch(follower.fetchOffset(), response(marker));
    LogReplica.of(log).raiseHighWatermark(1, 5);
    FetchResponseData.PartitionData diverging = new FetchResponseData.PartitionData();
    diverging.divergingEpoch().setEpoch(1).setEndOffset(4);

    follower.onFetch(follower.fetchOffset(), diverging);
    for (MemoryRecords checked : List.of(batch(0, 1), batch(2, 1), data)) {
      assertThat(log.view().end()).isEqualTo(5);
      follower.onFetch(follower.fetchOffset(), response(checked));
    }

    assertThat(log.view().end()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"2, 1, true", "7, 1, true", "8, 3, false"})
  void truncated_records_are_a_loss_only_if_the_leader_has_an_earlier_epoch_in_their_place(
      long leadersNext, int itsEpoch, boolean isLoss) throws IOException {
    divergeFromALeaderThatEndsEpochOneAt(8);

    follower.onFetch(follower.fetchOffset(), response(MemoryRecords.EMPTY));
    assertThat(LogLosses.of(log).restartedAt()).hasValue(2);
    follower.onFetch(follower.fetchOffset(), response(batch(leadersNext, itsEpoch)));

    assertThat(LogLosses.of(log).hasRestarted()).isEqualTo(isLoss);
  }

  @Test
  void a_gap_in_the_leaders_log_does_not_withdraw_an_earlier_loss() throws IOException {
    divergeFromALeaderThatEndsEpochOneAt(8);
    respond(2, 1);
    respond(3, 2);
    LogReplica.of(log).raiseHighWatermark(3, 4);
    leaderEndsEpochOneAt(8);

    follower.onFetch(follower.fetchOffset(), response(batch(8, 3)));

    assertThat(LogLosses.of(log).restartedAt()).hasValue(2);
  }

  @Test
  void a_gap_in_the_leaders_log_does_not_hide_that_a_later_epoch_replaces_committed_records()
      throws IOException {
    divergeFromALeaderThatEndsEpochOneAt(3);

    follower.onFetch(follower.fetchOffset(), response(batch(3, 3)));

    assertThat(LogLosses.of(log).restartedAt()).hasValue(2);
  }

  /** Offsets 2 and 3 are committed in epoch 2, which the leader does not know. */
  private void divergeFromALeaderThatEndsEpochOneAt(long end) throws IOException {
    followCompacted();
    follower.close();
    follower = Follower.begin(log, 3);
    for (int offset = 0; offset < 4; offset++) {
      respond(offset, 1 + offset / 2);
    }
    LogReplica.of(log).raiseHighWatermark(3, 4);
    leaderEndsEpochOneAt(end);
    assertThat(log.view().end()).isEqualTo(2);
  }

  private void leaderEndsEpochOneAt(long offset) throws IOException {
    FetchResponseData.PartitionData diverging = new FetchResponseData.PartitionData();
    diverging.divergingEpoch().setEpoch(1).setEndOffset(offset);
    follower.onFetch(follower.fetchOffset(), diverging);
  }

  @Test
  void a_new_copy_remembers_what_its_leader_had_removed_also_after_a_restart() throws IOException {
    followCompacted();
    for (long offset : new long[] {0, 2, 5}) {
      FetchResponseData.PartitionData response = response(batch(offset, 1));
      ExpiryTag.add(response, 5, follower.fetchOffset());
      follower.onFetch(follower.fetchOffset(), response);
      assertThat(log.view().end()).isEqualTo(offset + 1);
    }

    store.close();
    open();

    PartitionLog reopened = store.find(log.topicPartition()).orElseThrow();
    assertThat(LogReplica.of(reopened).compactedCopy().expiredBelow()).isEqualTo(5);
  }

  @Test
  void future_timestamps_do_not_hide_that_a_new_copy_takes_too_long() throws IOException {
    followCompacted();
    SimpleRecord ahead = new SimpleRecord(clock.millis() + 60_000, new byte[1]);
    follower.onFetch(0, response(MemoryRecords.withRecords(0, Compression.NONE, 1, ahead)));
    clock.advanceMs(1000);

    assertThat(copy(2)).isZero();
  }

  @Test
  void what_a_former_leader_had_removed_does_not_count_for_later_offsets() throws IOException {
    followCompacted();
    FetchResponseData.PartitionData response = response(batch(0, 1));
    ExpiryTag.add(response, 5, 0);
    follower.onFetch(0, response);
    follower.close();
    follower = Follower.begin(log, 2);

    respond(1, 2);

    assertThat(LogReplica.of(log).compactedCopy().expiredBelow()).isEqualTo(1);
  }

  private void followCompacted() throws IOException {
    follower.close();
    Map<String, String> configs =
        Map.of("cleanup.policy", "compact", "delete.retention.ms", "1000");
    log = store.create(new TopicPartition("table", 0), new TopicId(7, 9), LogSettings.of(configs));
    follower = Follower.begin(log, 1);
  }

  /** Responds with the batch after a gap until the log changes, and returns its end. */
  private long copy(long offset) throws IOException {
    long end = log.view().end();
    for (int fetches = 0; fetches < 5 && log.view().end() == end; fetches++) {
      long wanted = follower.fetchOffset();
      follower.onFetch(
          wanted,
          response(batch(wanted < end ? wanted : offset, 1)).setHighWatermark(leaderHighWatermark));
    }
    return log.view().end();
  }

  @Test
  void bytes_that_this_process_has_written_are_checked_again_once_they_are_distrusted()
      throws IOException {
    restore();
    respond(END, 2);
    try (DiskFile file = disk.open(SegmentFiles.path(log.directory(), END, SegmentFiles.LOG))) {
      file.write(ByteBuffer.wrap(new byte[] {1}), 100);
    }
    read(END);
    assertThat(LogHealing.of(log).ranges()).isEmpty();

    LogHealing.of(log).distrust();

    assertThat(catchThrowable(() -> read(END))).isInstanceOf(LostOffsetsException.class);
    assertThat(LogHealing.of(log).ranges()).containsExactly(new OffsetRange(END, END + 1));
  }

  @Test
  void a_log_that_ends_inside_the_leaders_first_batch_is_restarted() throws IOException {
    restore();
    SimpleRecord record = new SimpleRecord(1, new byte[100]);
    MemoryRecords first =
        MemoryRecords.withRecords(END - 1, Compression.NONE, 2, record, record, record);
    FetchResponseData.PartitionData response =
        response(first).setLogStartOffset(END).setHighWatermark(END + 2);

    for (int fetches = 0; fetches < 2; fetches++) {
      assertThat(follower.onFetch(follower.fetchOffset(), response)).isEqualTo(Follower.Next.FETCH);
      follower.sync();
    }

    assertThat(log.view().start()).isEqualTo(END);
    assertThat(log.view().end()).isEqualTo(END + 2);
    assertThat(read(END)).isEqualTo(first.buffer());
  }

  /** A lookup trusts a large batch that this process has written. */
  @ParameterizedTest
  @CsvSource({"100, true", "16384, false"})
  void a_corrupt_batch_that_a_truncation_finds_is_restored_first(int bytes, boolean restarts)
      throws IOException {
    valueBytes = bytes;
    TopicPartition indexed = new TopicPartition("indexed", 0);
    follower.close();
    log =
        store.create(
            indexed, new TopicId(7, 9), LogSettings.of(Map.of("index.interval.bytes", "1")));
    follower = Follower.begin(log, 1);
    for (int offset = 0; offset < END; offset++) {
      respond(offset, 1);
    }
    int size = batch(0, 1).sizeInBytes();
    try (DiskFile file = disk.open(SegmentFiles.path(log.directory(), 0, SegmentFiles.LOG))) {
      // The length of the batch at offset 2 is now 16 bytes too small.
      file.write(ByteBuffer.allocate(Integer.BYTES).putInt(0, size - 12 - 16), 2L * size + 8);
    }
    if (restarts) {
      store.close();
      open();
      log = store.find(indexed).orElseThrow();
    }
    follower = Follower.begin(log, 2);
    assertThat(LogHealing.of(log).ranges()).isEmpty();

    FetchResponseData.PartitionData diverged =
        response(MemoryRecords.EMPTY)
            .setDivergingEpoch(new FetchResponseData.EpochEndOffset().setEpoch(1).setEndOffset(3));

    assertThat(follower.onFetch(END, diverged)).isEqualTo(Follower.Next.BACK_OFF);
    assertThat(log.view().end()).isEqualTo(END);
    restore();
    assertThat(follower.onFetch(follower.fetchOffset(), diverged)).isEqualTo(Follower.Next.FETCH);

    assertHasAllBelow(3);
  }

  private void assertHasAllBelow(int end) throws IOException {
    assertThat(log.view().end()).isEqualTo(end);
    assertThat(LogHealing.of(log).ranges()).isEmpty();
    assertThat(follower.fetchOffset()).isEqualTo(end);
    for (int offset = 0; offset < end; offset++) {
      assertThat(read(offset)).isEqualTo(batch(offset, 1).buffer());
    }
  }

  private void restore() throws IOException {
    OffsetRange lost = LogHealing.of(log).ranges().get(0);
    try (RangeRestore restore = RangeRestore.begin(log, lost, RangeRestore.Method.COMPLETE)) {
      for (long offset = lost.start(); offset < lost.end(); offset++) {
        restore.accept(batch(offset, 1).buffer(), END);
      }
      assertThat(restore.end()).containsExactly(lost);
    }
  }

  private void open() throws IOException {
    store =
        LogStore.open(
            List.of(Path.of("/data")),
            StoreSettings.DEFAULTS.withReservedBytes(0).inCluster(),
            new Surroundings(
                disk,
                clock,
                new SplittableRandom(1),
                ThreadScheduler.start(1, (sentence, cause) -> {}),
                StoreEvents.SILENT));
  }

  private void respond(long offset, int epoch) throws IOException {
    assertThat(follower.fetchOffset()).isEqualTo(offset);
    assertThat(follower.onFetch(offset, response(batch(offset, epoch))))
        .isEqualTo(Follower.Next.FETCH);
    assertThat(follower.sync()).isEqualTo(Follower.Next.FETCH);
  }

  private static FetchResponseData.PartitionData response(MemoryRecords records) {
    return new FetchResponseData.PartitionData()
        .setHighWatermark(STALE_HIGH_WATERMARK)
        .setLogStartOffset(0)
        .setRecords(records);
  }

  private MemoryRecords batch(long offset, int epoch) {
    return MemoryRecords.withRecords(
        offset, Compression.NONE, epoch, new SimpleRecord(1, new byte[valueBytes]));
  }

  private ByteBuffer read(long offset) throws IOException {
    LogSlice slice = log.read(offset, 1, ReadUpTo.LOG_END);
    try {
      ByteBuffer bytes = ByteBuffer.allocate(slice.sizeBytes());
      slice.read(bytes, 0);
      return bytes.flip();
    } finally {
      slice.release();
    }
  }
}
