package io.tidelog.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.tidelog.checkpoint.TopicId;
import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.disk.DiskFile;
import io.tidelog.log.LogHealing;
import io.tidelog.log.LogSettings;
import io.tidelog.log.LogSlice;
import io.tidelog.log.PartitionLog;
import io.tidelog.log.RangeRestore;
import io.tidelog.log.ReadUpTo;
import io.tidelog.producer.OffsetRange;
import io.tidelog.segment.LostOffsetsException;
import io.tidelog.segment.SegmentFiles;
import io.tidelog.store.LogStore;
import io.tidelog.store.StoreEvents;
import io.tidelog.store.StoreSettings;
import io.tidelog.store.Surroundings;
import io.tidelog.store.ThreadScheduler;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A follower has offsets 0 to 5 of epoch 1, and 1 to 3 are corrupt. */
class FollowerTest {
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);
  private static final int END = 6;
  private static final long STALE_HIGH_WATERMARK = 2;

  private final SimDisk disk = new SimDisk(1);
  private LogStore store;
  private PartitionLog log;
  private Follower follower;
  private int valueBytes = 100;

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
    assertThat(log.lostRanges()).containsExactly(new OffsetRange(1, 4));
    follower = Follower.begin(log, 2);
  }

  @AfterEach
  void closeStore() throws IOException {
    follower.close();
    store.close();
  }

  @Test
  void it_does_not_claim_a_lost_range_that_the_leader_may_have() throws IOException {
    log.replica().raiseHighWatermark(2, END);
    assertThat(follower.fetchOffset()).isEqualTo(1);
    assertThat(follower.onFetch(1, response(batch(1, 1)))).isEqualTo(Follower.Next.BACK_OFF);

    log.healing().searched(new LogHealing.Search(log.lostRanges(), List.of(), 1));
    assertThat(follower.fetchOffset()).as("only an earlier leader lacked it").isEqualTo(1);
    log.healing().searched(new LogHealing.Search(log.lostRanges(), List.of(), 2));
    assertThat(follower.fetchOffset()).isEqualTo(END);
  }

  @Test
  void a_member_of_the_isr_stops_only_for_lost_offsets_that_are_not_committed() {
    follower.setInIsr(true);
    assertThat(follower.fetchOffset()).isEqualTo(1);
    log.replica().raiseHighWatermark(2, 4);
    assertThat(follower.fetchOffset()).isEqualTo(END);
  }

  @Test
  void an_empty_response_does_not_show_that_it_has_all_committed_records() throws IOException {
    restore();
    log.healing().doubtEnd();

    follower.onFetch(END, response(MemoryRecords.EMPTY));
    assertThat(log.healing().isEndUnknown()).isTrue();

    respond(END, 2);
    assertThat(log.healing().isEndUnknown()).isFalse();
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

    assertThat(log.lostRanges()).containsExactly(new OffsetRange(END, END + 10));
    assertThat(log.epochAt(END)).isEqualTo(2);
    assertThat(log.healing().isEndUnknown()).isFalse();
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
    assertThat(log.lostRanges()).isEmpty();

    log.healing().distrust();

    assertThat(catchThrowable(() -> read(END))).isInstanceOf(LostOffsetsException.class);
    assertThat(log.lostRanges()).containsExactly(new OffsetRange(END, END + 1));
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
    assertThat(log.lostRanges()).isEmpty();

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
    assertThat(log.lostRanges()).isEmpty();
    assertThat(follower.fetchOffset()).isEqualTo(end);
    for (int offset = 0; offset < end; offset++) {
      assertThat(read(offset)).isEqualTo(batch(offset, 1).buffer());
    }
  }

  private void restore() throws IOException {
    OffsetRange lost = log.lostRanges().get(0);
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
                InstantSource.fixed(Instant.EPOCH),
                new SplittableRandom(1),
                ThreadScheduler.start(1, (sentence, cause) -> {}),
                StoreEvents.SILENT));
  }

  private void respond(long offset, int epoch) throws IOException {
    assertThat(follower.fetchOffset()).isEqualTo(offset);
    assertThat(follower.onFetch(offset, response(batch(offset, epoch))))
        .isEqualTo(Follower.Next.FETCH);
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
