package io.tidelog.handler.fetch;

import io.tidelog.disk.WouldBlockException;
import io.tidelog.protocol.SliceRecords;
import io.tidelog.replica.Partition;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.OffsetOutOfRangeException;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;

/**
 * The read of one partition's records into its part of a response. It refers to no session state,
 * so a worker can do it while the session changes.
 */
final class PartitionRead {
  private final Partition partition;
  private final FetchPartition requested;
  private final ReadUpTo bound;
  private final PartitionData data;
  private boolean hasMore;

  PartitionRead(Partition partition, FetchPartition requested, ReadUpTo bound, PartitionData data) {
    this.partition = partition;
    this.requested = requested;
    this.bound = bound;
    this.data = data;
  }

  Partition partition() {
    return partition;
  }

  FetchPartition requested() {
    return requested;
  }

  ReadUpTo bound() {
    return bound;
  }

  PartitionData data() {
    return data;
  }

  /** Whether the read has left records to the next fetch. */
  boolean hasMore() {
    return hasMore;
  }

  /**
   * Reads on an event loop.
   *
   * @param usedBytes the records in the response so far
   * @param maxBytes the limit of the response
   * @throws WouldBlockException the records may be cold; nothing has changed
   */
  LogSlice tryRead(int usedBytes, int maxBytes) throws IOException {
    int limit = limit(usedBytes, maxBytes);
    return usedBytes > 0 && limit <= 0
        ? LogSlice.EMPTY
        : take(readLocal(limit, false), usedBytes, limit);
  }

  /** Like {@link #tryRead}, for records that were read from the remote store. */
  int takeRemote(LogSlice slice, int usedBytes, int maxBytes) {
    hasMore = slice.sizeBytes() > 0; // No append would add to them.
    return take(slice, usedBytes, limit(usedBytes, maxBytes)).sizeBytes();
  }

  private LogSlice readLocal(int limit, boolean mayBlock) throws IOException {
    long offset = requested.fetchOffset();
    try {
      return mayBlock
          ? partition.read(offset, limit, bound)
          : partition.tryRead(offset, limit, bound);
    } catch (OffsetOutOfRangeException e) {
      if (partition.isRemote(offset)) {
        return LogSlice.EMPTY; // Its segment was just deleted, and the next pass finds that.
      }
      throw e;
    }
  }

  /** Like {@link #tryRead}, on a worker. The slice belongs to the response. */
  LogSlice read(int usedBytes, int maxBytes) throws IOException {
    int limit = limit(usedBytes, maxBytes);
    if (usedBytes > 0 && limit <= 0) {
      return LogSlice.EMPTY;
    }
    LogSlice slice = take(readLocal(limit, true), usedBytes, limit);
    // The log may have grown while this waited, and the offsets must cover the records.
    setOffsets(data, partition.offsets());
    return slice;
  }

  static PartitionData setOffsets(PartitionData data, LogView view) {
    return data.setHighWatermark(view.highWatermark())
        .setLastStableOffset(view.stable())
        .setLogStartOffset(view.start());
  }

  private int limit(int usedBytes, int maxBytes) {
    return Math.min(requested.partitionMaxBytes(), maxBytes - usedBytes);
  }

  /** Only the first batch of a response may exceed the limit. */
  private LogSlice take(LogSlice slice, int usedBytes, int limit) {
    if (usedBytes > 0 && slice.sizeBytes() > limit) {
      hasMore = true;
      slice.release();
      return LogSlice.EMPTY;
    }
    if (slice.sizeBytes() > 0) {
      hasMore |= slice.hasMore();
      data.setRecords(SliceRecords.of(slice));
    }
    if (!slice.aborted().isEmpty()) {
      data.setAbortedTransactions(
          slice.aborted().stream()
              .map(aborted ->
                  new AbortedTransaction()
                      .setProducerId(aborted.producerId())
                      .setFirstOffset(aborted.firstOffset()))
              .toList());
    }
    return slice;
  }
}
