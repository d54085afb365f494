package io.tidelog.storage.log;

import io.tidelog.disk.GuardedBy;
import io.tidelog.storage.config.Durability;
import io.tidelog.storage.log.SyncService.Urgency;
import io.tidelog.storage.pace.Backoff;
import io.tidelog.storage.pace.Gathering;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The work of one log that waits for syncs. Its jobs run in order, one at a time, on the threads of
 * the {@link SyncService}. Only {@link #flushHere}, {@link #syncRecordsHere} and {@link
 * #flushAppend} wait for the disk. Thread-safe. The invariants:
 *
 * <ul>
 *   <li>A flush covers what was appended before it was requested. So requests share a flush only
 *       until it begins.
 *   <li>A flush that fails is repeated until one succeeds or the log is closed.
 *   <li>An acknowledgement waits for the records and their file's name. Leader epochs, indexes and
 *       snapshots follow, and only then the recovery point.
 *   <li>Only the end of a sync completes a job, however long that takes.
 * </ul>
 *
 * <p>A small tail that only an acknowledgement waits for takes no job: it goes to the journal of
 * the data directory, through {@link JournalTail}.
 */
public final class LogSyncs {
  private static final long FIRST_RETRY_MS = 1000;
  private static final long MAX_RETRY_MS = 60_000;

  private final PartitionLog log;
  private final LogHost host;
  private final SyncService service;
  private final ReentrantLock lock = new ReentrantLock();

  final JournalTail journal;

  /** Appended since the last flush began. */
  private final AtomicLong unflushedBytes = new AtomicLong();

  /** Whether the only job that has not begun is a flush that no acknowledgement waits for. */
  private volatile boolean isUnawaited;

  /** The first one is running, or waits for a place. */
  @GuardedBy("lock")
  private final Queue<Runnable> jobs = new ArrayDeque<>(1);

  @GuardedBy("lock")
  private boolean isRunning;

  /** The flush that has not begun. */
  @GuardedBy("lock")
  private Optional<CompletableFuture<Void>> nextFlush = Optional.empty();

  @GuardedBy("lock")
  private final Gathering gathering = new Gathering(lock.newCondition());

  /** The size of the sealed segments that no flush has covered. */
  @GuardedBy("lock")
  private long sealedBytes;

  @GuardedBy("lock")
  private final Backoff backoff = new Backoff(FIRST_RETRY_MS);

  /** The delay of the retry that is scheduled. */
  @GuardedBy("lock")
  private OptionalLong retryMs = OptionalLong.empty();

  /** Work on a log that may wait for the disk. It must not wait for another job. */
  @FunctionalInterface
  public interface Job<T> {
    T run() throws IOException;
  }

  LogSyncs(PartitionLog log, LogHost host) {
    this.log = log;
    this.host = host;
    this.service = host.syncService();
    this.journal = new JournalTail(log, this);
  }

  /** The offset below which the records are durable, even if their indexes are not. */
  public long syncedEnd() {
    return log.state().syncedEnd();
  }

  /** How far this log counts as a copy: its end offset, or what it has synced if it must sync. */
  public long durableEnd() {
    return log.state().durableEnd();
  }

  /** Whether the log has records that count only after a sync. */
  public boolean awaitsSync() {
    long end = log.view().end(); // Read first, or a later append would count as unsynced.
    return durableEnd() < end;
  }

  /** Whether flush.messages or flush.ms require a flush. */
  public boolean isFlushDue() {
    return log.state().flusher.isDue(log.view(), log.settings());
  }

  /** Why the last flush failed, if acknowledgements wait for its retry. */
  public Optional<IOException> blockingFlushFailure() {
    return awaitsSync() ? log.state().flushFailure() : Optional.empty();
  }

  /** Whether most appends are synced, so that a flush has little to write. */
  private boolean syncsFrequently() {
    return log.settings().durability() == Durability.FSYNC || log.transactions().hasOwnDecisions();
  }

  /** Flushes, and on a single node advances the high watermark. The caller notifies. */
  public void syncAndCommit() throws IOException {
    log.state().syncAndCommit();
  }

  /** Requests a flush if records wait for one. */
  public void flushSoonIfAwaited() {
    if (!log.isClosed() && awaitsSync()) {
      flushSoon();
    }
  }

  /**
   * Makes all appends so far durable, commits them on a single node, and notifies the listeners.
   * The future fails with the first attempt that fails.
   */
  public CompletableFuture<Void> flush() {
    return requestFlush(0, 0, true).copy();
  }

  /** Like {@link #flush}, for a caller that does not wait. */
  public void flushSoon() {
    CompletableFuture<Void> unused = requestFlush(0, 0, true);
  }

  /** Flushes and commits on the caller's thread. The service repeats a flush that has failed. */
  public void flushHere() {
    try {
      syncAndCommit();
    } catch (IOException | LogClosedException e) {
      retryAfter(e);
    }
    log.notifyListeners();
  }

  /** For a job: syncs the records that must be durable, and leaves the rest to the next job. */
  public void syncRecordsHere() throws IOException {
    try {
      if (log.state().syncRecordsAhead()) {
        flushSoon();
      } else {
        log.state().sync();
      }
    } finally {
      if (log.isClosed()) {
        log.notifyListeners();
      }
    }
  }

  /**
   * Like {@link #flushSoon}, after a write.
   *
   * @param awaited how many of its batches wait for their acknowledgement; may be 0
   */
  void flushAppendsSoon(int awaited) {
    if (!journal.offer(awaited)) {
      CompletableFuture<Void> _ = requestFlush(awaited, 0, awaited > 0);
    }
  }

  /** Like {@link #flushSoon}, after a decision that must be durable. */
  void flushDecisionSoon() {
    if (!journal.offer(0)) {
      flushSoon();
    }
  }

  /**
   * Asks the journal to make the records durable, which takes no thread of this log. The future
   * completes when it has tried. Empty if the log needs a flush of its own.
   */
  public Optional<CompletableFuture<Void>> tryJournal() {
    return journal.offerAwaited();
  }

  /** After a round of the journal, whose other logs must not wait for a lock of this one. */
  void commitJournaled() {
    if (log.state().tryCommitSynced()) {
      log.notifyListeners();
    } else {
      add(() -> {
        log.state().commitSynced();
        log.notifyListeners();
      });
    }
  }

  /** The log has left this node, so the journal need not keep its records. */
  public void deleted() {
    journal.deleted();
  }

  /** Like {@link #flushSoon}, for one append that waits for it. */
  public void flushAppendSoon() {
    flushAppendsSoon(1);
  }

  /**
   * Like {@link #flushAppendSoon}, for a thread that will only wait. If it is the log's only
   * writer, it runs the job itself, which saves two hand-overs.
   */
  public void flushAppend() {
    if (!tryTakeTurn()) {
      flushAppendSoon();
      return;
    }
    try {
      runJob();
    } finally {
      endTurn();
    }
  }

  private boolean tryTakeTurn() {
    lock.lock();
    try {
      if (!jobs.isEmpty() || nextFlush.isPresent() || gathering.expectsSeveral()) {
        return false;
      }
      CompletableFuture<Void> done = new CompletableFuture<>();
      gathering.add(1);
      nextFlush = Optional.of(done);
      jobs.add(() -> runFlush(done));
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** Flushes after a roll, so that recovery need not read the sealed segment. */
  void rolled(int segmentBytes) {
    CompletableFuture<Void> unused = requestFlush(0, segmentBytes, true);
  }

  /** Counts a published batch for the {@link WriteBack}. */
  void appended(int bytes) {
    long before = unflushedBytes.getAndAdd(bytes);
    long mib = (before + bytes) / WriteBack.MIB - before / WriteBack.MIB;
    if (mib > 0 && !syncsFrequently()) {
      service.appended(this, mib);
    }
  }

  /** Runs a flush on the caller's thread, so that the service knows of it. */
  void trackFlush(LogHandle.Change<IOException> flush) throws IOException {
    unflushedBytes.set(0);
    service.trackFlush(this, awaitsSync(), flush);
  }

  /** Runs a job after those that were submitted before. */
  public <T> CompletableFuture<T> submit(Job<T> job) {
    CompletableFuture<T> done = new CompletableFuture<>();
    add(() -> {
      try {
        done.complete(job.run());
      } catch (IOException | RuntimeException | VirtualMachineError | LinkageError e) {
        done.completeExceptionally(e);
      }
    });
    return done;
  }

  /** Whether no job is running or waiting. */
  public boolean isIdle() {
    lock.lock();
    try {
      return jobs.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  private CompletableFuture<Void> requestFlush(int appends, int segmentBytes, boolean isAwaited) {
    CompletableFuture<Void> done;
    boolean needsTurn = false;
    boolean wasUnawaited;
    lock.lock();
    try {
      gathering.add(appends);
      sealedBytes += segmentBytes;
      wasUnawaited = isUnawaited;
      if (nextFlush.isEmpty()) {
        CompletableFuture<Void> next = new CompletableFuture<>();
        nextFlush = Optional.of(next);
        isUnawaited = !isAwaited && jobs.size() == (isRunning ? 1 : 0);
        needsTurn = jobs.isEmpty();
        jobs.add(() -> runFlush(next));
      } else if (isAwaited) {
        isUnawaited = false;
      }
      done = nextFlush.get();
    } finally {
      lock.unlock();
    }
    schedule(needsTurn, wasUnawaited && isAwaited);
    return done;
  }

  /** Like {@link #submit}, for a job that handles its own failures. */
  public void add(Runnable job) {
    boolean needsTurn;
    boolean wasUnawaited;
    lock.lock();
    try {
      needsTurn = jobs.isEmpty();
      wasUnawaited = isUnawaited;
      isUnawaited = false;
      jobs.add(job);
    } finally {
      lock.unlock();
    }
    schedule(needsTurn, wasUnawaited);
  }

  private void schedule(boolean needsTurn, boolean isNewlyAwaited) {
    if (needsTurn) {
      service.add(this);
    } else if (isNewlyAwaited) {
      service.hurry(this);
    }
  }

  /** Call it after a listener was added, which may be a reader that waits for the next flush. */
  void listened() {
    schedule(false, isUnawaited);
  }

  // ---- For the service

  Path dataDirectory() {
    return log.directory().getParent();
  }

  Urgency urgency() {
    if (isUnawaited) {
      boolean hasReaders = !log.state().callbacks.listeners().snapshot().isEmpty();
      return hasReaders ? Urgency.OCCASIONAL : Urgency.UNAWAITED;
    }
    return syncsFrequently() ? Urgency.FREQUENT : Urgency.OCCASIONAL;
  }

  void runLater(Runnable attempt) {
    host.later(FIRST_RETRY_MS, attempt);
  }

  void reportStall(long tookMs) {
    host.noticed("a sync in %s was pending for %d s".formatted(log.directory(), tookMs / 1000));
  }

  void runJob() {
    Runnable job;
    lock.lock();
    try {
      job = jobs.element();
      isRunning = true;
    } finally {
      lock.unlock();
    }
    job.run();
  }

  void endTurn() {
    lock.lock();
    try {
      jobs.remove();
      isRunning = false;
      if (jobs.isEmpty()) {
        return;
      }
    } finally {
      lock.unlock();
    }
    service.add(this);
  }

  // ---- A flush

  /** What the requests for one flush have brought. */
  private record Round(int appends, long sealedBytes) {}

  private void runFlush(CompletableFuture<Void> done) {
    Round round = gather();
    long begunNs = service.nanoTime();
    try {
      if (log.state().syncRecordsAhead()) {
        log.notifyListeners();
      }
      syncAndCommit();
      flushed(round, begunNs);
      done.complete(null);
    } catch (IOException | RuntimeException | VirtualMachineError | LinkageError e) {
      retryAfter(e);
      done.completeExceptionally(e);
    }
    log.notifyListeners();
  }

  private Round gather() {
    lock.lock();
    try {
      Round round = new Round(gathering.await(service.nanoTime()), sealedBytes);
      nextFlush = Optional.empty();
      isUnawaited = false;
      return round;
    } finally {
      lock.unlock();
    }
  }

  /** Counts the appends before any producer is acknowledged and could append again. */
  private void flushed(Round round, long begunNs) {
    long nowNs = service.nanoTime();
    lock.lock();
    try {
      gathering.synced(round.appends, begunNs, nowNs);
      sealedBytes -= round.sealedBytes;
      backoff.reset();
    } finally {
      lock.unlock();
    }
    if (round.sealedBytes > 0) {
      host.later(0, () -> reportFlushed((int) Math.min(round.sealedBytes, Integer.MAX_VALUE)));
    }
  }

  private void reportFlushed(int segmentBytes) {
    try {
      host.flushed(log.directory(), segmentBytes);
    } catch (IOException e) {
      host.noticed("writing checkpoints failed and will be retried: " + e.getMessage());
    }
  }

  /** Schedules another flush after one that has failed without closing the log. */
  private void retryAfter(Throwable failure) {
    if (log.isClosed()) {
      return;
    }
    long delayMs;
    lock.lock();
    try {
      long maxMs = awaitsSync() ? FIRST_RETRY_MS : MAX_RETRY_MS;
      if (retryMs.isPresent() && retryMs.getAsLong() <= maxMs) {
        return;
      }
      delayMs = backoff.nextMs(maxMs);
      retryMs = OptionalLong.of(delayMs);
    } finally {
      lock.unlock();
    }
    host.later(delayMs, this::retry);
    host.noticed(
        log.topicPartition()
            + " could not be flushed and will be retried: "
            + failure.getMessage());
  }

  private void retry() {
    lock.lock();
    try {
      retryMs = OptionalLong.empty();
    } finally {
      lock.unlock();
    }
    flushSoon();
  }
}
