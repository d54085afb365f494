package io.tidelog.cluster.raft;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.config.ServerLogConfigs;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.TimestampOffset;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A segment of the {@link UnmappedRaftLog}. It writes the index entries that Kafka would write. */
@NullMarked
final class HeapIndexedSegment extends LogSegment {
  /** An index interval that no segment exceeds, so that Kafka's code adds no entry. */
  static final int NEVER_BYTES = Integer.MAX_VALUE;

  /** A relative offset and a position. */
  private static final int OFFSET_ENTRY_BYTES = Integer.BYTES + Integer.BYTES;

  /** A timestamp and a relative offset. */
  private static final int TIME_ENTRY_BYTES = Long.BYTES + Integer.BYTES;

  private final HeapIndex offsets;
  private final HeapIndex times;
  private TimestampOffset largest;
  private int unindexedBytes;

  /** Takes over the open files of a segment. */
  HeapIndexedSegment(LogSegment replaced, Time time) throws IOException {
    super(
        replaced.log(),
        UnmappedRaftLog.field(replaced, "lazyOffsetIndex"),
        UnmappedRaftLog.field(replaced, "lazyTimeIndex"),
        replaced.txnIndex(),
        replaced.baseOffset(),
        NEVER_BYTES,
        replaced.rollJitterMs(),
        time);
    offsets = new HeapIndex(offsetIndex(), OFFSET_ENTRY_BYTES, 0);
    times = new HeapIndex(timeIndex(), TIME_ENTRY_BYTES, Long.BYTES);
    largest = lastTimeEntry();
  }

  @Override
  public void append(long largestOffset, MemoryRecords records) throws IOException {
    int position = size();
    super.append(largestOffset, records);
    index(records.batches(), position);
  }

  /** Adds the entries for the last batches of the segment. */
  void index(Iterable<? extends RecordBatch> batches, int firstPosition) throws IOException {
    int position = firstPosition;
    for (RecordBatch batch : batches) {
      noteTimestamp(batch);
      if (unindexedBytes > ServerLogConfigs.LOG_INDEX_INTERVAL_BYTES_DEFAULT) {
        int offset = offsetIndex().relativeOffset(batch.lastOffset());
        offsets.append(ByteBuffer.allocate(OFFSET_ENTRY_BYTES).putInt(offset).putInt(position));
        indexLargestTimestamp();
        unindexedBytes = 0;
      }
      position += batch.sizeInBytes();
      unindexedBytes += batch.sizeInBytes();
    }
  }

  private void noteTimestamp(RecordBatch batch) {
    if (batch.maxTimestamp() > largest.timestamp()) {
      largest = new TimestampOffset(batch.maxTimestamp(), batch.lastOffset());
    }
  }

  private void indexLargestTimestamp() throws IOException {
    if (largest.timestamp() > lastTimeEntry().timestamp()) {
      int offset = timeIndex().relativeOffset(largest.offset());
      times.append(
          ByteBuffer.allocate(TIME_ENTRY_BYTES).putLong(largest.timestamp()).putInt(offset));
    }
  }

  private TimestampOffset lastTimeEntry() {
    return times
        .floor(Long.MAX_VALUE)
        .map(entry -> new TimestampOffset(entry.getLong(), baseOffset() + entry.getInt()))
        .orElse(new TimestampOffset(RecordBatch.NO_TIMESTAMP, baseOffset()));
  }

  private int positionBefore(long offset) {
    return offsets.floor(offset).map(entry -> entry.getInt(Integer.BYTES)).orElse(0);
  }

  @Override
  public FileRecords.@Nullable LogOffsetPosition translateOffset(long offset) {
    return log().searchForOffsetFromPosition(offset, positionBefore(offset));
  }

  @Override
  public int truncateTo(long offset) throws IOException {
    int truncatedBytes = super.truncateTo(offset);
    offsets.truncateTo(offset);
    times.truncateTo(offset);
    unindexedBytes = 0;
    largest = lastTimeEntry();
    log().batchesFrom(positionBefore(largest.offset())).forEach(this::noteTimestamp);
    return truncatedBytes;
  }

  @Override
  public void onBecomeInactiveSegment() throws IOException {
    indexLargestTimestamp();
    offsets.trim();
    times.trim();
    log().trim();
  }

  /**
   * With a timestamp, Kafka's truncation would scan the whole segment for the new one. Raft never
   * searches by time, and its retention uses the timestamps of the snapshots.
   */
  @Override
  public long maxTimestampSoFar() {
    return RecordBatch.NO_TIMESTAMP;
  }
}
