package io.tidelog.storage.log;

import io.tidelog.storage.producer.ProducerState;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.segment.Extent;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.txn.LogProducers;
import io.tidelog.storage.txn.TransactionReplay;
import io.tidelog.storage.view.BrokenInvariant;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/**
 * Compares a segment's whole {@code .txnindex} with its markers, and rebuilds it if it is wrong. It
 * reads the segment while appends continue. They wait only for the last batches and the new file.
 */
public final class AbortedCheck {
  private final PartitionLog log;
  private final LogProducers producers;
  private final Consumer<String> repairs;

  /** Lets one reader scan for all. Taken before the log's lock. */
  private final ReentrantLock running = new ReentrantLock();

  private final AtomicLong rebuilds = new AtomicLong();

  AbortedCheck(PartitionLog log, LogProducers producers, Consumer<String> repairs) {
    this.log = log;
    this.producers = producers;
    this.repairs = repairs;
  }

  /** Increases after an index may have got entries for earlier markers. */
  long rebuilds() {
    return rebuilds.get() + log.healing().restores();
  }

  /** Whether an index may be changing that {@link #rebuilds} does not count yet. */
  boolean isRunning() {
    return running.isLocked();
  }

  /** The producers whose transactions are open where the first segment begins. */
  List<ProducerState> inTransactionBefore(LogView view) throws IOException {
    return log.transactions().producersBefore(view, 0).states().inTransaction();
  }

  /** Afterwards the segment's index is checked, unless the segment has left the log. */
  public void checkByScanning(Segment segment) throws IOException {
    scanUntil(segment, () -> segment.aborted().isChecked());
  }

  /** The same for an index that has turned out to be unreadable. */
  void repairByScanning(Segment segment) throws IOException {
    scanUntil(segment, () -> segment.aborted().isChecked() && entries(segment).isPresent());
  }

  @FunctionalInterface
  private interface Goal {
    boolean isReached() throws IOException;
  }

  private void scanUntil(Segment segment, Goal goal) throws IOException {
    BrokenInvariant.check(
        !log.state().blocksAppends(), "a transaction index is checked without the log's lock");
    running.lock();
    try {
      for (boolean isDone = goal.isReached(); !isDone; ) {
        LogView view = log.state().openView();
        try {
          isDone = !isIn(view, segment) || new Replay(view, segment).run();
        } catch (IOException e) {
          if (!view.hasRetiredSegment() && log.view().hasSegmentsOf(view)) {
            throw e;
          }
        }
      }
    } finally {
      running.unlock();
    }
  }

  private static boolean isIn(LogView view, Segment segment) {
    return !segment.isRetired() && view.segment(view.floor(segment.baseOffset())) == segment;
  }

  private static Optional<List<AbortedTransaction>> entries(Segment segment) throws IOException {
    return TransactionReplay.validEntries(segment.aborted(), segment.baseOffset());
  }

  /** One attempt to find the entries that a segment's index should have. */
  private final class Replay {
    private final Segment segment;
    private final long restores = log.healing().restores();
    private final LogProducers state;
    private final List<AbortedTransaction> expected = new ArrayList<>();
    private Extent replayed;

    Replay(LogView view, Segment segment) throws IOException {
      long base = segment.baseOffset();
      this.segment = segment;
      this.state = producers.before(base, view.segmentList().subList(0, view.floor(base)));
      this.replayed = new Extent(0, base);
    }

    /** Returns false if restored batches may have changed the result meanwhile. */
    boolean run() throws IOException {
      while (catchUp(log.view()) > Segment.CATCH_UP_BYTES) {
        // Appends have continued.
      }
      log.state().betweenAppends(this::finish);
      return restores == log.healing().restores();
    }

    /** Returns the size of the batches that it has replayed. */
    private int catchUp(LogView view) throws IOException {
      Extent before = replayed;
      if (isIn(view, segment)) {
        replayed = view.extent(view.floor(segment.baseOffset()));
      }
      if (replayed.endOffset() > before.endOffset()) {
        state.replay(segment, before.endOffset(), replayed, expected::add);
      }
      return replayed.bytes() - before.bytes();
    }

    private void finish() throws IOException {
      LogView view = log.state().openView();
      if (restores != log.healing().restores() || !isIn(view, segment)) {
        return;
      }
      catchUp(view);
      Optional<List<AbortedTransaction>> found = entries(segment);
      if (found.isEmpty() || !visible(view, found.get()).equals(visible(view, expected))) {
        boolean isHealthy = found.isPresent() && isHealthyVariant(view, found.get());
        // Compaction retires a segment without the log's lock, and then reuses its file names.
        synchronized (segment) {
          if (segment.isRetired()) {
            return;
          }
          segment.aborted().replace(expected::forEach);
          rebuilds.incrementAndGet();
        }
        if (!isHealthy) {
          repairs.accept(
              "%s does not match the transaction markers in the segment (aborted transactions: %d in the index, %d in the segment); the index was rebuilt"
                  .formatted(
                      segment.aborted().path(), found.map(List::size).orElse(0), expected.size()));
        }
      } else {
        segment.aborted().checked(found.get());
      }
    }

    /**
     * Compaction drops the entry of a transaction without records, which a snapshot still lists. A
     * follower of Kafka writes other last stable offsets.
     */
    private boolean isHealthyVariant(LogView view, List<AbortedTransaction> found)
        throws IOException {
      Set<AbortedTransaction> lacking = new HashSet<>();
      visible(view, expected).forEach(aborted -> lacking.add(aborted.asOfItsMarker()));
      if (!visible(view, found).stream()
          .map(AbortedTransaction::asOfItsMarker)
          .allMatch(lacking::remove)) {
        return false;
      }
      for (AbortedTransaction aborted : lacking) {
        if (!isCompactedAway(view, aborted.firstOffset())) {
          return false;
        }
      }
      return true;
    }
  }

  private static boolean isCompactedAway(LogView view, long offset) throws IOException {
    int index = view.floor(offset);
    SoundWalk walk = view.segment(index).batches().headersFrom(offset, view.extent(index));
    while (walk.next() && walk.batch().baseOffset() <= offset) {
      if (walk.batch().lastOffset() >= offset) {
        return walk.batch().recordCount() == 0;
      }
    }
    return offset >= view.localStart();
  }

  /** Entries below the log start offset are never used, and compaction drops them. */
  private static List<AbortedTransaction> visible(LogView view, List<AbortedTransaction> all) {
    return all.stream().filter(aborted -> aborted.lastOffset() >= view.localStart()).toList();
  }
}
