package io.tidelog.storage.log;

import io.tidelog.disk.AppendLock;
import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFullException;
import io.tidelog.storage.config.Durability;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.epoch.LeaderEpochs;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.limit.Limit;
import io.tidelog.storage.loss.LostRanges;
import io.tidelog.storage.producer.ProducerStates;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.txn.LogProducers;
import io.tidelog.storage.view.BrokenInvariant;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What the parts of one log share: its two locks, its current {@link LogView}, and whether it is
 * open. Only this class publishes a view, and it checks the invariants each time.
 *
 * <p>Lock order: {@code flushLock}, then {@code lock}. A flush holds only the first and an append
 * only the second, so appends continue during an fsync. Readers take neither. Listeners are called
 * after a change, with no lock held.
 *
 * <p>The invariants span appends, rolls, truncation, deletion, compaction and moves, so no other
 * class could check them. Those jobs pass this class a change to run under its locks. Only {@link
 * LogAppender} and {@code LogTransactions.guardTransactionOf} take the append lock themselves,
 * because a change would be one more allocation for each produce request.
 */
@NullMarked
final class LogState implements LogHandle {
  private static final long SPACE_TO_FINISH_BYTES = 64 << 10;

  /** Longer than another event loop holds the lock for an ordinary append. */
  private static final long MAX_LOCK_WAIT_MICROS = 250;

  /** Held to flush, and to remove, replace or close segment files. Guards the flusher. */
  private final ReentrantLock flushLock = new ReentrantLock();

  /** Held to publish a view. Guards the producer state and the end of the active segment. */
  private final ReentrantLock lock = new AppendLock();

  private final TopicPartition topicPartition;

  final LogSurroundings environment;
  final LogSyncs syncs;
  final LogCallbacks callbacks;
  final Replication replication;
  final LeaderEpochs epochs;
  final LogProducers producers;
  final LostRanges lost;

  /** One for all segments, because each retains it. */
  private final Consumer<String> segmentReports;

  final ChangeMarker marker = new ChangeMarker();
  final Flusher flusher;
  final SegmentDisposal disposal;
  final SegmentBudget segmentBudget = new SegmentBudget();

  private final AtomicBoolean isReleased = new AtomicBoolean();

  private volatile boolean isHeldForTier;
  private volatile LogView view;
  private volatile LogSettings settings;
  private volatile Optional<LogClosedException> closed = Optional.empty();
  private volatile Optional<IOException> flushFailure = Optional.empty();

  LogState(
      TopicPartition topicPartition,
      LogSurroundings environment,
      LogCallbacks callbacks,
      LogSyncs syncs,
      Replication replication,
      LogSettings settings,
      LogContents contents) {
    this.topicPartition = topicPartition;
    this.environment = environment;
    this.syncs = syncs;
    this.callbacks = callbacks;
    this.replication = replication;
    this.settings = replication.effective(settings);
    this.epochs = contents.epochs();
    this.producers = contents.producers();
    this.lost = contents.lost();
    this.segmentReports = lost.watching(environment.host()::repaired);
    lost.onChange(marker::conditionChanged);
    this.flusher = new Flusher(environment, contents, marker);
    this.disposal = new SegmentDisposal(disk(), host()::later, host()::noticed);
    Segment[] segments = contents.segments().toArray(Segment[]::new);
    this.view = viewOf(segments, contents.start(), contents.highWatermark(), contents.end());
  }

  // ---- The view

  LogView view() {
    return view;
  }

  @Override
  public LogView openView() {
    requireOpen();
    return view;
  }

  @Override
  public void publish(LogView next) {
    LogView before = view;
    BrokenInvariant.check(
        before.highWatermark() <= next.highWatermark(),
        "old high watermark <= new high watermark",
        before.highWatermark(),
        next.highWatermark());
    BrokenInvariant.check(
        before.end() <= next.end(), "old end offset <= new end offset", before.end(), next.end());
    publishTruncated(next);
  }

  void publishTruncated(LogView next) {
    BrokenInvariant.check(
        view.start() <= next.start(),
        "old start offset <= new start offset",
        view.start(),
        next.start());
    install(next);
  }

  /** Only a log that starts over may lower its start offset. */
  void publishRestarted(LogView next) {
    install(next);
  }

  /** Every view passes here, and readers see it from then on. */
  private void install(LogView next) {
    BrokenInvariant.check(lock.isHeldByCurrentThread(), "a view is published under the log's lock");
    if (next.segmentCount() != view.segmentCount()) {
      segmentBudget.recount(next);
    }
    if (!next.hasSegmentsOf(view)) {
      replication.checkEpochsIn(next);
      BrokenInvariant.check(
          !syncs.journal.hasEntries() || next.continues(view),
          "a log leaves the journal before it changes what it has written");
    }
    boolean hasSameStartAndSegments = next.hasSegmentsOf(view) && next.start() == view.start();
    view = next;
    if (hasSameStartAndSegments) {
      marker.offsetsMoved();
    } else {
      marker.conditionChanged();
    }
  }

  LogView viewOf(Segment[] segments, long start, long highWatermark, long end) {
    return new LogView(
        segments,
        new LogView.Offsets(start, lastStableOffset(start, highWatermark), highWatermark, end),
        segments[segments.length - 1].sizeBytes());
  }

  long lastStableOffset(long start, long highWatermark) {
    return Math.max(start, producers.states().stableBelow(highWatermark));
  }

  @Override
  public void advanceHighWatermark(long offset) {
    lock.lock();
    try {
      LogView before = view;
      long next = Math.max(before.highWatermark(), Math.min(offset, before.end()));
      publish(before.withHighWatermark(next, lastStableOffset(before.start(), next)));
    } finally {
      lock.unlock();
    }
  }

  void notifyListeners() {
    callbacks.notifyListeners();
  }

  // ---- The locks

  @Override
  public <E extends Exception> void betweenAppends(Change<E> change) throws E {
    lock.lock();
    try {
      change.run();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public boolean tryBetweenAppends(Runnable change) {
    return tryBetweenAppends(change, MAX_LOCK_WAIT_MICROS);
  }

  @Override
  public boolean tryBetweenAppends(Runnable change, long waitMicros) {
    if (!tryLockAppends(waitMicros)) {
      return false;
    }
    try {
      change.run();
      return true;
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void betweenFlushes(Change<IOException> change) throws IOException {
    flushLock.lock();
    try {
      change.run();
    } finally {
      flushLock.unlock();
    }
  }

  @Override
  public int deleteSegments(LogSyncs.Job<Integer> deletion) throws IOException {
    int count;
    flushLock.lock();
    try {
      count = deletion.run();
    } finally {
      flushLock.unlock();
    }
    if (count > 0) {
      notifyListeners();
    }
    return count;
  }

  @Override
  public void exclusively(Change<IOException> change) throws IOException {
    flushLock.lock();
    lock.lock();
    try {
      requireOpen();
      change.run();
    } finally {
      lock.unlock();
      flushLock.unlock();
    }
  }

  @Override
  public void exclusivelyAndNotify(Change<IOException> change) throws IOException {
    try {
      exclusively(change);
    } finally {
      notifyListeners();
    }
  }

  <T> T withProducers(Function<ProducerStates, T> query) {
    lock.lock();
    try {
      return query.apply(producers.states());
    } finally {
      lock.unlock();
    }
  }

  /** For the path of a produce request, which cannot afford to allocate a change. */
  ReentrantLock appendLock() {
    return lock;
  }

  /** Takes {@link #appendLock}. Returns false if that would take long and it may not wait. */
  boolean lockAppends(boolean mayWait) {
    if (mayWait) {
      lock.lock();
      return true;
    }
    return tryLockAppends(MAX_LOCK_WAIT_MICROS);
  }

  private boolean tryLockAppends(long waitMicros) {
    try {
      return lock.tryLock() || lock.tryLock(waitMicros, TimeUnit.MICROSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  boolean blocksAppends() {
    return lock.isHeldByCurrentThread();
  }

  void checkIsExclusive() {
    BrokenInvariant.check(
        flushLock.isHeldByCurrentThread() && lock.isHeldByCurrentThread(),
        "the end of a log is removed or skipped under both of its locks");
  }

  // ---- Flush

  @Override
  public void sync() throws IOException {
    flushLock.lock();
    try {
      LogView flushed = openView();
      int epoch = epochs.latest();
      syncs.trackFlush(() -> flusher.flush(flushed));
      syncs.journal.flushed(flushed, epoch, host().journalOf(flushed.directory()));
      listSegments(flushed);
      flushFailure = Optional.empty();
    } catch (IOException e) {
      throw flushFailed(e);
    } finally {
      flushLock.unlock();
    }
  }

  @Override
  public void leaveJournal() throws IOException {
    BrokenInvariant.check(flushLock.isHeldByCurrentThread(), "a barrier holds the flush lock");
    syncs.journal.leave(() -> {
      try {
        flusher.syncRecords(openView());
      } catch (IOException e) {
        throw flushFailed(e);
      }
    });
  }

  /** Lets startup tell a missing segment from compaction. */
  private void listSegments(LogView flushed) throws IOException {
    // Not for every log: mayHaveGaps can wait for a write of the cleaner's checkpoint.
    if (settings.compacts() || lost.listsSegments() || (lost.state().hasCopy() && mayHaveGaps())) {
      lost.hasSegments(flushed);
    }
  }

  /**
   * If a flush has more to sync than the records that somebody waits for, syncs and commits only
   * those. The caller then notifies, and completes the flush.
   */
  boolean syncRecordsAhead() throws IOException {
    flushLock.lock();
    try {
      LogView synced = openView();
      if (durableEnd() >= synced.end() || !flusher.hasDerivedFilesToSync(synced)) {
        return false;
      }
      syncs.trackFlush(() -> flusher.syncRecords(synced));
    } catch (IOException e) {
      throw flushFailed(e);
    } finally {
      flushLock.unlock();
    }
    commitSynced();
    return true;
  }

  private IOException flushFailed(IOException failure) {
    if (failure instanceof SyncFailedException) {
      fail(failure);
    } else {
      flushFailure = Optional.of(failure);
    }
    return failure;
  }

  /** Flushes, and on a single node advances the high watermark. The caller notifies. */
  void syncAndCommit() throws IOException {
    sync();
    commitSynced();
  }

  /** On a single node, what is durable is committed. */
  void commitSynced() {
    if (!replication.isReplica()) {
      // Under the lock, because an append that has seen an unsynced decision may be in progress,
      // and because a truncation may have followed the sync.
      betweenAppends(() -> advanceHighWatermark(durableEnd()));
    }
  }

  /** The same, but returns false instead of waiting long for the lock. */
  boolean tryCommitSynced() {
    return tryBetweenAppends(replication.isReplica() ? () -> {} : this::commitSynced);
  }

  /** Like {@link #sync}, and calls the listeners if the log is closed. */
  void flush() throws IOException {
    try {
      sync();
    } finally {
      if (isClosed()) {
        notifyListeners();
      }
    }
  }

  void flushIfDue() throws IOException {
    if (flusher.isDue(view, settings)) {
      flush();
    }
  }

  long durableEnd() {
    long end = view.end(); // Read first: a decision is noted before it is published.
    return settings.durability() == Durability.FSYNC || hasUnsyncedDecision() ? syncedEnd() : end;
  }

  /** The offset below which the records are durable, in the segments or in the journal. */
  long syncedEnd() {
    long journaled = syncs.journal.syncedEnd(); // Read first: a barrier syncs before it resets it.
    return Math.max(journaled, flusher.syncedEnd());
  }

  boolean hasUnsyncedDecision() {
    return flusher.decidedEnd() > syncedEnd();
  }

  Optional<IOException> flushFailure() {
    return flushFailure;
  }

  // ---- Close

  boolean isClosed() {
    return closed.isPresent();
  }

  void requireOpen() {
    if (closed.isPresent()) {
      throw closed.get();
    }
  }

  void close() throws IOException {
    betweenFlushes(() -> {
      markClosedForShutdown();
      if (!isReleased.get()) {
        finalFlush();
        release();
      }
    });
    notifyListeners();
  }

  /** Closes the log to its users, and runs a step ahead of {@link #close} unless it has failed. */
  void beforeFinalFlush(FinalFlush.Step step) throws IOException {
    betweenFlushes(() -> {
      markClosedForShutdown();
      if (!isReleased.get() && closed.orElseThrow().getCause() == null) {
        closeIfSyncFails(() -> step.run(flusher, view));
      }
    });
  }

  private void finalFlush() throws IOException {
    if (closed.orElseThrow().getCause() instanceof IOException cause) {
      throw new IOException(closed.orElseThrow().getMessage(), cause);
    }
    closeIfSyncFails(() -> {
      flusher.finish(view, this::commitSynced);
      lost.keepCrashEnd(view.stable());
      listSegments(view);
    });
  }

  /** A second attempt could succeed although the pages are lost. */
  private void closeIfSyncFails(Change<IOException> finalSyncs) throws IOException {
    try {
      finalSyncs.run();
    } catch (SyncFailedException e) {
      String message = closed.orElseThrow().getMessage() + "; its final flush failed";
      closed = Optional.of(new LogClosedException(message, e));
      throw e;
    }
  }

  /** Closes the log without flushing it. Later calls throw the given exception. */
  void abandon(LogClosedException reason) throws IOException {
    // A deletion runs on the thread that applies all metadata, and a large flush takes seconds.
    if (flusher.isSyncingRecords() && markClosed(reason) && flusher.abandonRecordSync()) {
      release();
    } else {
      betweenFlushes(() -> {
        markClosed(reason);
        release();
      });
    }
    notifyListeners();
  }

  private void release() throws IOException {
    if (!isReleased.getAndSet(true)) {
      limitProducers(null);
      limitSegments(null);
      for (Segment segment : view.segments()) {
        segment.retire();
        segment.unpin();
      }
    }
  }

  @Override
  public void requireSpaceToFinish() throws IOException {
    if (disk().usableBytes(directory()) < SPACE_TO_FINISH_BYTES) {
      throw new DiskFullException(directory(), null);
    }
  }

  @Override
  public void fail(IOException cause) {
    LogClosedException reason =
        new LogClosedException(
            topicPartition + " is closed after a disk failure: " + cause.getMessage(), cause);
    if (markClosed(reason)) {
      host().noticed(reason.getMessage());
    }
  }

  private void markClosedForShutdown() {
    if (!isClosed()) {
      markClosed(new LogClosedException(topicPartition + " is closed", null));
    }
  }

  /** Rejects all later operations. Keeps the first reason, and returns whether this is it. */
  private boolean markClosed(LogClosedException reason) {
    lock.lock();
    try {
      if (isClosed()) {
        return false;
      }
      closed = Optional.of(reason);
      marker.conditionChanged();
      return true;
    } finally {
      lock.unlock();
    }
  }

  void limitProducers(@Nullable Limit limit) {
    betweenAppends(() -> producers.states().limitTo(isClosed() ? null : limit));
  }

  void limitSegments(@Nullable Limit limit) {
    betweenAppends(() -> segmentBudget.limitTo(isClosed() ? null : limit, view));
  }

  // ---- Settings and environment

  LogSettings settings() {
    return settings;
  }

  void apply(LogSettings next) {
    producers.setTiered(next.isTiered());
    settings = replication.effective(next);
    marker.conditionChanged();
  }

  @Override
  public boolean mayHaveGaps() {
    return settings.compacts() || callbacks.allowsGaps();
  }

  @Override
  public Segment.Setting segmentSetting(Path directory) {
    return environment.segmentSetting(directory, settings, segmentReports);
  }

  @Override
  public long producerCutoffMs() {
    return settings.producerCutoffMs(host().clockCheck().loadMs(nowMs()));
  }

  @Override
  public Segment createSegment(long baseOffset) throws IOException {
    return Segment.create(segmentSetting(directory()), baseOffset);
  }

  Path directory() {
    return view.directory();
  }

  @Override
  public Disk disk() {
    return environment.disk();
  }

  @Override
  public LogHost host() {
    return environment.host();
  }

  @Override
  public long nowMs() {
    return environment.clock().millis();
  }

  TopicPartition topicPartition() {
    return topicPartition;
  }

  // ---- For the packages above

  @Override
  public Replication replication() {
    return replication;
  }

  @Override
  public LeaderEpochs epochs() {
    return epochs;
  }

  @Override
  public LogProducers producers() {
    return producers;
  }

  @Override
  public LostRanges lost() {
    return lost;
  }

  @Override
  public SegmentDisposal disposal() {
    return disposal;
  }

  @Override
  public ChangeMarker marker() {
    return marker;
  }

  @Override
  public LogSurroundings surroundings() {
    return environment;
  }

  @Override
  public boolean isHeldForTier() {
    return isHeldForTier;
  }

  @Override
  public void setHeldForTier(boolean isHeld) {
    isHeldForTier = isHeld;
  }

  @Override
  public void moved(LogView next) throws IOException {
    flusher.moved(next);
  }
}
