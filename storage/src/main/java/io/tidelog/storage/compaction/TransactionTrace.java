package io.tidelog.storage.compaction;

import io.tidelog.record.ControlType;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.segment.AbortedTransaction;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Tracks a log's transactions batch by batch, to find the aborted batches and the markers of
 * transactions that have no records left. Not thread-safe.
 */
final class TransactionTrace {
  /** A lookup may read the headers of its offsets, so it stays close to the throttled reads. */
  private static final int LOOKUP_OFFSETS = 256;

  private final Lookup lookup;
  private final LongSupplier scannedBytes;
  private long knownTo;
  private final Queue<AbortedTransaction> ahead =
      new PriorityQueue<>(Comparator.comparingLong(AbortedTransaction::firstOffset));
  private final Map<Long, Aborted> aborted = new HashMap<>();
  private final Set<Long> committed = new HashSet<>();
  private final List<AbortedTransaction> ended = new ArrayList<>();

  /** An aborted transaction that has begun. */
  private static final class Aborted {
    private final AbortedTransaction transaction;
    private boolean hasBatches;

    Aborted(AbortedTransaction transaction) {
      this.transaction = transaction;
    }

    /** Its marker ends it, even if that is lost. */
    boolean hasEndedBy(long offset) {
      return transaction.lastOffset() < offset;
    }
  }

  /** The aborted transactions that have records from some offset up to this one. */
  private record Known(List<AbortedTransaction> transactions, long upTo) {}

  @FunctionalInterface
  private interface Lookup {
    Known from(long offset) throws IOException;
  }

  private TransactionTrace(Lookup lookup, LongSupplier scannedBytes) {
    this.lookup = lookup;
    this.scannedBytes = scannedBytes;
  }

  /** A trace that is given all aborted transactions of the log. */
  static TransactionTrace of(List<AbortedTransaction> all) {
    return new TransactionTrace(from -> new Known(all, Long.MAX_VALUE), () -> 0);
  }

  /** A trace of the batches below an offset, which asks the log when it meets transactions. */
  static TransactionTrace in(LogRewrite log, long end) {
    return new TransactionTrace(
        from -> {
          long upTo = from + Math.max(1, Math.min(LOOKUP_OFFSETS, end - from));
          return new Known(log.aborted(from, upTo), upTo);
        },
        log::scannedBytes);
  }

  /** Increases by about the bytes that the lookups read. */
  long scannedBytes() {
    return scannedBytes.getAsLong();
  }

  /** A lookup is certain only for the transactions that have records in its offsets. */
  private void reach(RecordBatch batch) throws IOException {
    if ((batch.isTransactional() || batch.isControl()) && batch.lastOffset() >= knownTo) {
      Known known = lookup.from(batch.lastOffset());
      knownTo = known.upTo;
      aborted.values().removeIf(begun -> !begun.hasBatches);
      ahead.clear();
      ahead.addAll(known.transactions);
    }
    beginUpTo(batch.lastOffset());
  }

  /** Processes the next data batch, and returns whether it was aborted. */
  boolean isAborted(RecordBatch batch) throws IOException {
    reach(batch);
    if (!batch.isTransactional()) {
      return false;
    }
    Aborted transaction = aborted.get(batch.producerId());
    if (transaction == null || transaction.hasEndedBy(batch.baseOffset())) {
      committed.add(batch.producerId());
      return false;
    }
    transaction.hasBatches = true;
    return true;
  }

  /**
   * Processes the next control batch. Returns whether it ends a transaction of which no batch was
   * seen, so that the marker is not needed.
   *
   * @param type the type of its record; null if that was already removed
   */
  boolean isOfNothing(RecordBatch batch, ControlType type) throws IOException {
    reach(batch);
    if (type == null) {
      return true;
    }
    return switch (type) {
      case ABORT -> !endsAborted(batch.producerId());
      case COMMIT -> !committed.remove(batch.producerId());
      case LEADER_CHANGE, SNAPSHOT_HEADER, SNAPSHOT_FOOTER, KRAFT_VERSION, KRAFT_VOTERS, UNKNOWN ->
          false;
    };
  }

  /**
   * Whether any batch needs this abort marker. If a commit marker was lost, committed batches
   * precede it, and only the index entry separates them from the aborted ones.
   */
  private boolean endsAborted(long producerId) {
    Aborted transaction = aborted.remove(producerId);
    if (transaction == null || !(transaction.hasBatches || committed.contains(producerId))) {
      return false;
    }
    ended.add(transaction.transaction);
    return true;
  }

  private void beginUpTo(long offset) {
    while (!ahead.isEmpty() && ahead.peek().firstOffset() <= offset) {
      AbortedTransaction transaction = ahead.remove();
      aborted.merge(
          transaction.producerId(),
          new Aborted(transaction),
          (earlier, next) -> earlier.hasEndedBy(transaction.firstOffset()) ? next : earlier);
    }
  }

  /** Returns the aborted transactions whose markers were seen and kept since the last call. */
  List<AbortedTransaction> takeEnded() {
    List<AbortedTransaction> taken = List.copyOf(ended);
    ended.clear();
    return taken;
  }
}
