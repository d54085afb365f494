package io.tidelog.tiered.read;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.segment.TxnIndexWalk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager.IndexType;

/** Searches the indexes of remote segments, and keeps the most recently used on the heap. */
final class IndexCache {
  private static final long MAX_BYTES = 16 << 20;
  private static final int OVERHEAD_BYTES = 256;
  private static final int OFFSET_ENTRY_BYTES = 8;
  private static final int TIME_ENTRY_BYTES = 12;
  private static final int TXN_ENTRY_BYTES = TxnIndexWalk.ENTRY.sizeBytes();

  private record Key(RemoteLogSegmentId segment, IndexType type) {}

  private final Downloads downloads;
  private final Map<Key, ByteBuffer> indexes = new LinkedHashMap<>(16, 0.75f, true);
  private long usedBytes;

  IndexCache(Downloads downloads) {
    this.downloads = downloads;
  }

  ByteBuffer get(RemoteLogSegmentMetadata segment, IndexType type) throws IOException {
    Key key = new Key(segment.remoteLogSegmentId(), type);
    ByteBuffer index;
    synchronized (this) {
      index = indexes.get(key);
    }
    if (index == null) {
      index = downloads.index(segment, type);
      if (type == IndexType.TRANSACTION) {
        checkAborts(segment, index);
      }
      add(key, index);
    }
    return index.asReadOnlyBuffer();
  }

  private synchronized void add(Key key, ByteBuffer index) {
    if (indexes.putIfAbsent(key, index) == null) {
      usedBytes += index.limit() + OVERHEAD_BYTES;
    }
    Iterator<ByteBuffer> oldest = indexes.values().iterator();
    while (usedBytes > MAX_BYTES && indexes.size() > 1) {
      usedBytes -= oldest.next().limit() + OVERHEAD_BYTES;
      oldest.remove();
    }
  }

  /**
   * The position of a batch that ends before the offset, or 0. Starting there instead of at the
   * wanted batch gives that batch a predecessor, which its base offset is checked against.
   */
  long positionBefore(RemoteLogSegmentMetadata segment, long offset) throws IOException {
    long relative = offset - segment.startOffset();
    if (relative <= 0) {
      return 0;
    }
    ByteBuffer index = get(segment, IndexType.OFFSET);
    int at = lastEntry(index, OFFSET_ENTRY_BYTES, entry -> index.getInt(entry) < relative);
    int position = at < 0 ? 0 : index.getInt(at + Integer.BYTES);
    if (position < 0 || position >= segment.segmentSizeInBytes()) {
      throw new CorruptLogException(
          Downloads.nameOf(segment, ".index"), at, "position " + position + " is outside the log");
    }
    return position;
  }

  /** See {@link io.tidelog.storage.segment.OffsetWitness}. */
  long lastOffset(RemoteLogSegmentMetadata segment, long position, RecordBatch batch)
      throws IOException {
    ByteBuffer offsets = get(segment, IndexType.OFFSET);
    int at =
        lastEntry(offsets, OFFSET_ENTRY_BYTES, e -> offsets.getInt(e + Integer.BYTES) <= position);
    if (at < 0
        || offsets.getInt(at + Integer.BYTES) != position
        || segment.startOffset() + offsets.getInt(at) == batch.lastOffset()) {
      return batch.lastOffset();
    }
    ByteBuffer times = get(segment, IndexType.TIMESTAMP);
    int latest = lastEntry(times, TIME_ENTRY_BYTES, e -> times.getLong(e) <= batch.maxTimestamp());
    return latest >= 0
            && times.getLong(latest) == batch.maxTimestamp()
            && times.getInt(latest + Long.BYTES) == offsets.getInt(at)
        ? segment.startOffset() + offsets.getInt(at)
        : batch.lastOffset();
  }

  /** An offset before which all records of the segment are older than the timestamp. */
  long offsetBefore(RemoteLogSegmentMetadata segment, long timestampMs) throws IOException {
    ByteBuffer index = get(segment, IndexType.TIMESTAMP);
    int at = lastEntry(index, TIME_ENTRY_BYTES, entry -> index.getLong(entry) < timestampMs);
    return segment.startOffset() + (at < 0 ? 0 : index.getInt(at + Long.BYTES));
  }

  /** See {@link RemoteReader#collectAborted}. */
  boolean collectAborted(
      RemoteLogSegmentMetadata segment, long from, long to, List<AbortedTransaction> into)
      throws IOException {
    ByteBuffer index = get(segment, IndexType.TRANSACTION);
    int before = lastEntry(index, TXN_ENTRY_BYTES, at -> abortAt(index, at).lastOffset() < from);
    for (int at = before + TXN_ENTRY_BYTES; at < index.limit(); at += TXN_ENTRY_BYTES) {
      AbortedTransaction aborted = abortAt(index, at);
      if (aborted.firstOffset() < to) {
        into.add(aborted);
      }
      if (aborted.decidedBelow() >= to) {
        return true;
      }
    }
    return false;
  }

  /** Other plugins have no checksum for it. */
  private static void checkAborts(RemoteLogSegmentMetadata segment, ByteBuffer index)
      throws CorruptLogException {
    long previous = -1;
    for (int at = 0; at < index.limit(); at += TXN_ENTRY_BYTES) {
      AbortedTransaction aborted = at + TXN_ENTRY_BYTES > index.limit() ? null : abortAt(index, at);
      if (aborted == null
          || index.getShort(at) != 0
          || aborted.lastOffset() <= previous
          || aborted.firstOffset() > aborted.lastOffset()
          || aborted.lastStableOffset() > segment.endOffset() + 1) {
        throw new CorruptLogException(
            Downloads.nameOf(segment, ".txnindex"), at, "the entry is partial or out of order");
      }
      previous = aborted.lastOffset();
    }
  }

  /** {@link TxnIndexWalk} has the format. */
  private static AbortedTransaction abortAt(ByteBuffer index, int at) {
    ByteBuffer entry = index.slice(at + Short.BYTES, TXN_ENTRY_BYTES - Short.BYTES);
    return new AbortedTransaction(
        entry.getLong(), entry.getLong(), entry.getLong(), entry.getLong());
  }

  /** The position of the last of the leading entries that match, or minus one entry. */
  private static int lastEntry(ByteBuffer index, int entryBytes, IntPredicate matches) {
    int low = -1;
    int high = index.limit() / entryBytes;
    while (high - low > 1) {
      int middle = (low + high) >>> 1;
      if (matches.test(middle * entryBytes)) {
        low = middle;
      } else {
        high = middle;
      }
    }
    return low * entryBytes;
  }
}
