package io.tidelog.storage.log;

import io.tidelog.disk.GuardedBy;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.journal.Journal;
import io.tidelog.storage.journal.JournalRound;
import io.tidelog.storage.journal.JournaledLog;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.view.BrokenInvariant;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * One log's side of its data directory's {@link Journal}: where its durable bytes end, and whether
 * the journal may continue them. Thread-safe; its monitor is never held during a call to the disk.
 *
 * <p>An ordinary flush admits the log. A roll, a new leader epoch, a failed write and a {@linkplain
 * #leave barrier} each need another one.
 */
@NullMarked
final class JournalTail implements JournaledLog {
  private final PartitionLog log;
  private final LogSyncs syncs;

  /** The bytes of a segment below a position are durable, and so is all that precedes them. */
  private record Mark(Journal journal, Segment segment, int position, int leaderEpoch) {}

  /** Empty unless the log is admitted. Changed under this. */
  private volatile Optional<Mark> mark = Optional.empty();

  /** The journal that may have entries of this log. */
  private volatile Optional<Journal> journal = Optional.empty();

  /** The journal has taken the offsets below this one, and may not have synced them yet. */
  private volatile long takenEnd;

  private volatile long syncedEnd;
  private volatile boolean isDeleted;

  /** Completes when the next round has dealt with this log. */
  @GuardedBy("this")
  private Optional<CompletableFuture<Void>> nextRound = Optional.empty();

  JournalTail(PartitionLog log, LogSyncs syncs) {
    this.log = log;
    this.syncs = syncs;
  }

  /** The offset below which the journal has made the records durable; 0 after a barrier. */
  long syncedEnd() {
    return syncedEnd;
  }

  // ---- For the log

  /** Call it under the flush lock, after a flush of this view and of its leader epoch. */
  synchronized void flushed(LogView view, int leaderEpoch, Optional<Journal> ofDirectory) {
    journal = ofDirectory;
    int position = Math.max(endPosition(view), durableBytesOf(view.active()));
    mark = ofDirectory.map(one -> new Mark(one, view.active(), position, leaderEpoch));
  }

  @SuppressWarnings("ReferenceEquality") // a truncation reopens the file as another segment
  private int durableBytesOf(Segment segment) {
    return mark.filter(known -> known.segment == segment).map(Mark::position).orElse(-1);
  }

  private static int endPosition(LogView view) {
    return view.publishedBytes(view.segmentCount() - 1);
  }

  /** The mark, if the journal may continue it up to the end of a view. */
  @SuppressWarnings("ReferenceEquality") // a truncation reopens the file as another segment
  private Optional<Mark> markFor(LogView view) {
    Optional<Mark> known = mark;
    LogState state = log.state();
    return known.isPresent()
            && known.get().segment == view.active()
            && known.get().leaderEpoch == state.epochs.latest()
            && view.active().isOnlyAppended()
            && !state.flusher.isDue(view, state.settings())
            && !state.isClosed()
        ? known
        : Optional.empty();
  }

  /** Asks for a round, and returns false if the log must take its ordinary flush. */
  boolean offer(int appends) {
    LogView view = log.view();
    Optional<Mark> from = markFor(view);
    return from.isPresent()
        && from.get().journal.offer(this, endPosition(view) - from.get().position, appends);
  }

  /** The same, with a future for the end of that round. The records may not be durable then. */
  Optional<CompletableFuture<Void>> offerAwaited() {
    if (mark.isEmpty()) {
      return Optional.empty();
    }
    CompletableFuture<Void> done;
    synchronized (this) {
      done = nextRound.orElseGet(CompletableFuture::new);
      nextRound = Optional.of(done);
    }
    return offer(1) ? Optional.of(done) : Optional.empty();
  }

  /**
   * The barrier before the log changes what it has written. Call it under the flush lock, and hold
   * that lock until the change is published.
   */
  void leave(LogHandle.Change<IOException> syncSegments) throws IOException {
    synchronized (this) {
      mark = Optional.empty();
    }
    if (hasEntries()) {
      syncSegments.run();
      BrokenInvariant.check(!needsJournal(), "entries are voided after their segments are synced");
      journal.orElseThrow().voidEntries(List.of(topicPartition()));
    }
    takenEnd = 0;
    syncedEnd = 0;
  }

  boolean isOn() {
    return journal.filter(Journal::isOn).isPresent();
  }

  boolean hasEntries() {
    return journal.isPresent() && journal.get().hasEntries(topicPartition());
  }

  /**
   * The log has left this node. Waits until a round that found the log open has listed it, so that
   * a new log of this name voids that entry.
   */
  synchronized void deleted() {
    isDeleted = true;
  }

  // ---- For the journal

  @Override
  public TopicPartition topicPartition() {
    return log.topicPartition();
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // a log that has moved may still wait in its old journal
  public synchronized Optional<Tail> takeTail(Journal taker, Runnable listing) {
    LogView view = log.view();
    Optional<Mark> from = markFor(view).filter(known -> known.journal == taker);
    if (from.isEmpty()) {
      return Optional.empty();
    }
    if (endPosition(view) > from.get().position) {
      takenEnd = view.end();
      listing.run();
    }
    return Optional.of(new Taken(from.get(), view));
  }

  @Override
  public void flushInstead() {
    syncs.flushSoon();
    endWait();
  }

  private void endWait() {
    Optional<CompletableFuture<Void>> done;
    synchronized (this) {
      done = nextRound;
      nextRound = Optional.empty();
    }
    done.ifPresent(future -> future.complete(null));
  }

  @Override
  public boolean needsJournal() {
    return !isDeleted && takenEnd > log.state().flusher.syncedEnd();
  }

  @Override
  public CompletableFuture<Void> flush() {
    return syncs.flush();
  }

  private synchronized void advance(Mark from, LogView view) {
    int durableBytes = durableBytesOf(from.segment);
    if (durableBytes >= 0 && durableBytes < endPosition(view)) {
      BrokenInvariant.check(
          from.position <= durableBytes, "entries leave no hole", from.position, durableBytes);
      mark =
          mark.map(now -> new Mark(now.journal, now.segment, endPosition(view), now.leaderEpoch));
      syncedEnd = view.end();
    }
  }

  private final class Taken implements Tail {
    private final Mark from;
    private final LogView view;

    Taken(Mark from, LogView view) {
      this.from = from;
      this.view = view;
    }

    @Override
    public JournalRound.Place place() {
      return new JournalRound.Place(topicPartition(), log.topicId(), from.segment.baseOffset());
    }

    @Override
    public int position() {
      return from.position;
    }

    @Override
    public int sizeBytes() {
      return endPosition(view) - from.position;
    }

    @Override
    public void copyTo(ByteBuffer target) throws IOException {
      from.segment.read(target, from.position);
    }

    @Override
    public void acknowledge() {
      advance(from, view);
      if (log.state().syncedEnd() < view.end()) {
        syncs.flushSoon(); // A barrier has begun meanwhile, and commits nothing.
      }
      try {
        syncs.commitJournaled();
      } finally {
        endWait();
      }
    }
  }
}
