package io.tidelog.storage.compaction;

import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.segment.SegmentDraft;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;

/** Compacts a group of adjacent segments into one. Not thread-safe. */
final class GroupRewrite implements Closeable {
  private final LogRewrite log;
  private final Workspace tools;
  private final List<Segment> group;
  private final long end;
  private final TransactionTrace transactions;
  private final BatchFilter filter;
  private final SegmentDraft draft;
  private int index;
  private OpenSegment open;
  private boolean isDone;
  private long recordsKept;

  /**
   * Starts with an empty draft.
   *
   * @param transactions traced up to the group's first batch
   * @param end the offset after the group
   */
  GroupRewrite(
      LogRewrite log,
      Workspace tools,
      TransactionTrace transactions,
      BatchFilter filter,
      List<Segment> group,
      long end)
      throws IOException {
    this.log = log;
    this.tools = tools;
    this.transactions = transactions;
    this.filter = filter;
    this.group = group;
    this.end = end;
    tools.discard();
    this.draft = SegmentDraft.create(log.setting(), group.get(0).baseOffset());
  }

  /** Copies more batches, or swaps in the new segment. Returns the number of bytes read. */
  long step(long maxBytes) throws IOException {
    long bytes = 0;
    long scanned = transactions.scannedBytes();
    while (bytes + (transactions.scannedBytes() - scanned) < maxBytes && !isDone) {
      if (open == null) {
        openNext();
      } else if (open.next()) {
        bytes += open.batch().sizeBytes();
        recordsKept += filter.filter(open, draft);
      } else {
        closeSource();
      }
    }
    return bytes;
  }

  private void openNext() throws IOException {
    if (index == group.size()) {
      tools.flush(draft);
      draft.complete(transactions.takeEnded(), group.get(group.size() - 1).modifiedMs());
      log.willExpireBelow(filter.expiredBelow());
      log.replaceFirst(group.size(), draft);
      isDone = true;
      return;
    }
    Segment next = group.get(index++);
    long nextEnd = index < group.size() ? group.get(index).baseOffset() : end;
    open = OpenSegment.of(next).open(next.baseOffset(), nextEnd);
  }

  private void closeSource() throws IOException {
    if (open != null) {
      OpenSegment closing = open;
      open = null;
      closing.close();
    }
  }

  /** Whether the new segment is in service. */
  boolean isDone() {
    return isDone;
  }

  long recordsKept() {
    return recordsKept;
  }

  /** Bytes of the new segment. */
  long bytesWritten() {
    return draft.sizeBytes();
  }

  /** Deletes the draft unless it was swapped in. */
  @Override
  public void close() throws IOException {
    closeSource();
    draft.close();
    if (!isDone) {
      log.giveUp(draft);
    }
  }
}
