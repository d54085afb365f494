package io.tidelog.storage.compaction;

import io.tidelog.record.RecordBatch;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;

/**
 * Reads the dirty part of a log and records the latest offset of each key, until the offset map is
 * full. Not thread-safe.
 */
final class KeyScan implements Closeable {
  private final Workspace tools;
  private final List<OpenSegment.Source> segments;
  private final long from;
  private final long upTo;
  private final TransactionTrace transactions;
  private int index;
  private OpenSegment open;
  private long latest;
  private boolean isDone;

  /**
   * @param cleanable the segments below the plan's first uncleanable offset, oldest first
   */
  KeyScan(
      Workspace tools,
      List<OpenSegment.Source> cleanable,
      CompactionPlan plan,
      TransactionTrace transactions) {
    this.tools = tools;
    this.from = plan.firstDirtyOffset();
    this.upTo = plan.firstUncleanableOffset();
    this.transactions = transactions;
    this.latest = from - 1;
    int first = 0;
    while (first + 1 < cleanable.size() && cleanable.get(first + 1).baseOffset() <= from) {
      first++;
    }
    this.segments = cleanable.subList(first, cleanable.size());
  }

  /** Scans more batches, and returns the number of bytes read. */
  long step(long maxBytes) throws IOException {
    long bytes = 0;
    long scanned = transactions.scannedBytes();
    while (bytes + (transactions.scannedBytes() - scanned) < maxBytes && !isDone) {
      if (open == null) {
        openNext();
      } else if (open.next()) {
        bytes += open.batch().sizeBytes();
        note(open.batch());
      } else {
        close();
      }
    }
    return bytes;
  }

  private void openNext() throws IOException {
    if (index == 0) {
      tools.keys().clear(tools.room(), Math.max(0, upTo - from)); // One key per offset at most.
    }
    if (index == segments.size()) {
      latest = Math.max(latest, upTo - 1);
      isDone = true;
    } else {
      open = open(index++);
    }
  }

  private OpenSegment open(int segment) throws IOException {
    boolean isLast = segment + 1 == segments.size();
    long end = isLast ? upTo : segments.get(segment + 1).baseOffset();
    return segments.get(segment).open(from, end);
  }

  private void note(RecordBatch batch) throws IOException {
    if (batch.isControl()) {
      transactions.isOfNothing(batch, tools.records().controlType(open));
    } else if (!transactions.isAborted(batch)) {
      noteKeys();
    }
    if (!isDone && batch.lastOffset() >= from) {
      latest = batch.lastOffset();
    }
  }

  private void noteKeys() throws IOException {
    KeyGroup group = tools.group();
    group.open(open, record -> record.hasKey() && record.offset() >= from);
    while (!isDone && group.next()) {
      if (tools.keys().isFull()) {
        isDone = true;
      } else {
        group.put();
        latest = group.offset();
      }
    }
  }

  /** Whether everything is scanned or the offset map is full. */
  boolean isDone() {
    return isDone;
  }

  /** Whether the pass rewrites the segment with this base offset. */
  boolean covers(long baseOffset) {
    return baseOffset <= latest;
  }

  /** The last offset that the scan covered. */
  long latest() {
    return latest;
  }

  @Override
  public void close() throws IOException {
    if (open != null) {
      OpenSegment closing = open;
      open = null;
      closing.close();
    }
  }
}
