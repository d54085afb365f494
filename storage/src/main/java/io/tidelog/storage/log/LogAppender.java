package io.tidelog.storage.log;

import io.tidelog.disk.DiskFullException;
import io.tidelog.disk.GuardedBy;
import io.tidelog.disk.NonBlocking;
import io.tidelog.disk.WouldBlockException;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.append.Appended;
import io.tidelog.storage.append.BatchRun;
import io.tidelog.storage.append.FetchedBatches;
import io.tidelog.storage.append.Offer;
import io.tidelog.storage.append.Validation;
import io.tidelog.storage.config.Durability;
import io.tidelog.storage.log.Replication.Kind;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.txn.Decisions;
import io.tidelog.storage.view.BrokenInvariant;
import io.tidelog.storage.view.CachedData;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes at the end of a log, and rolls its segments. Thread-safe; there is one writer at a time.
 *
 * <p>An append validates its batches outside the lock. Under the lock it asks {@link Admission},
 * rolls if necessary, assigns offsets, writes, and publishes the next view. Readers see nothing of
 * a batch before that, and the bytes of a failed write are truncated.
 */
@NullMarked
public final class LogAppender {
  private static final long FILE_CHECK_INTERVAL_MS = 1000;

  private final LogState state;
  private final Admission admission;
  private final CachedData cached;
  private final ReentrantLock lock;

  @GuardedBy("lock")
  private final RollRule rollRule;

  @GuardedBy("lock")
  private long fileCheckedMs;

  /** When the current write began. */
  @GuardedBy("lock")
  private long writeMs;

  /** Empty if the log syncs none. */
  private volatile Optional<Decisions> decisions = Optional.empty();

  LogAppender(LogState state, Admission admission, CachedData cached) {
    this.state = state;
    this.admission = admission;
    this.cached = cached;
    this.lock = state.appendLock();
    this.rollRule =
        new RollRule(state.environment.clock(), state.environment.random(), state.segmentBudget);
    rollRule.drawJitter(state.settings());
  }

  // ---- Leader

  /** Gives each offer its outcome. A single batch or a marker is a list of one. */
  void appendOffers(boolean mayBlock, Offer... offers) {
    try (Validation validation = state.environment.validations().borrow()) {
      long nowMs = state.nowMs();
      int from = 0;
      for (int i = 0; i < offers.length; i++) {
        offers[i].validate(validation, state.settings(), nowMs);
        // The next validation would overwrite a batch that is in the validator's buffer.
        if (i == offers.length - 1 || offers[i].isInValidatorBuffer() || offers[i].isDeferred()) {
          write(offers, from, i + 1, mayBlock, nowMs);
          if (Offer.deferBehind(offers, from, i + 1)) {
            break;
          }
          from = i + 1;
        }
      }
    }
    afterAppend(offers, mayBlock);
  }

  private void write(Offer[] offers, int from, int to, boolean mayBlock, long nowMs) {
    int next = from;
    while (next < to && !offers[next].isPending()) {
      next++;
    }
    if (next == to) {
      return;
    }
    if ((!mayBlock && isDirectoryBlocked()) || !state.lockAppends(mayBlock)) {
      offers[next].reject(new WouldBlockException());
      return;
    }
    NonBlocking scope = mayBlock ? null : NonBlocking.begin();
    try {
      if (!mayBlock && wouldNeedFlush(offers, next, to)) {
        offers[next].reject(new WouldBlockException());
        return;
      }
      beginWrite(nowMs);
      while (next < to) {
        int first = next;
        next = offers[first].isPending() ? writeRun(offers, first, to) : first + 1;
        if (!mayBlock && Offer.deferBehind(offers, first, next)) {
          return;
        }
      }
    } finally {
      if (scope != null) {
        scope.end();
      }
      lock.unlock();
    }
  }

  /**
   * Appends one offer together with the following ones that can share its write.
   *
   * @return the index of the first offer that it did not handle
   */
  @GuardedBy("lock")
  private int writeRun(Offer[] offers, int first, int limit) {
    int end = first + 1;
    try {
      Offer head = offers[first];
      if (!admission.admitOrRecall(head)) {
        return end;
      }
      if (rollRule.isDue(state.view(), head.batch(), state.settings())) {
        roll();
      }
      head.assignOffsets(state.view().end());
      BatchRun run = end < limit ? new BatchRun(head.batch()) : null;
      for (; run != null && end < limit; end++) {
        Offer next = offers[end];
        if (next.isPending()) {
          if (!canJoin(run, next)) {
            break;
          }
          next.assignOffsets(run.nextOffset());
          run.add(next.batch());
        }
      }
      writeAndPublish(offers, first, end, run);
    } catch (IOException | RuntimeException e) {
      for (int i = first; i < end; i++) {
        if (offers[i].isPending()) {
          offers[i].reject(e);
        }
      }
    }
    return end;
  }

  /** Any doubt ends a run, so that shared writes produce the same files as single appends. */
  @GuardedBy("lock")
  private boolean canJoin(BatchRun run, Offer offer) throws IOException {
    return rollRule.allowsAfter(run, state.view().active(), offer.batch(), state.settings())
        && admission.admitsAfter(run, offer)
        && state.host().takeKnownRoom(state.directory(), offer.batch().sizeBytes());
  }

  /**
   * @param run null for a last or only offer, which needs no gathering write
   */
  @GuardedBy("lock")
  private void writeAndPublish(Offer[] offers, int from, int to, @Nullable BatchRun run)
      throws IOException {
    Segment active = state.view().active();
    try {
      if (run != null) {
        active.writePastEnd(run.batches());
      }
      for (int i = from; i < to; i++) {
        if (offers[i].isPending()) {
          RecordBatch batch = offers[i].batch();
          if (run != null) {
            active.index(batch);
          } else {
            active.append(batch);
          }
          offers[i].accept(publishBatch(batch, offers[i].client()));
        }
      }
    } catch (IOException | RuntimeException e) {
      dropUnpublished(active, e);
      throw e;
    }
  }

  /** Applies the last batch of the active segment to epochs and producers, and publishes it. */
  @GuardedBy("lock")
  private Appended publishBatch(RecordBatch batch, @Nullable String client) throws IOException {
    LogView before = state.view();
    BrokenInvariant.check(
        batch.baseOffset() == before.end()
            || (batch.baseOffset() > before.end() && state.replication.kind() == Kind.FOLLOWER),
        "base offset of an appended batch == end offset",
        batch.baseOffset(),
        before.end());
    requireFile(before.active());
    if (state.replication.kind() == Kind.FOLLOWER) {
      // The first epoch also records the log start offset.
      state.epochs.learn(
          batch.leaderEpoch(),
          before.start() == before.end() ? before.start() : batch.baseOffset());
    } else {
      state.epochs.note(batch.leaderEpoch(), batch.baseOffset());
    }
    Optional<AbortedTransaction> aborted = state.producers.apply(batch, client);
    if (aborted.isPresent()) {
      try {
        before.active().aborted().append(aborted.get());
      } catch (IOException e) {
        state.fail(e); // Without the entry, read_committed consumers would get the aborted records.
        throw e;
      }
    }
    long end = batch.nextOffset();
    boolean isDecision = decisions.isPresent() && decisions.get().include(batch);
    if (isDecision) {
      state.flusher.decided(end);
    }
    long highWatermark =
        !state.replication.isReplica() && !state.hasUnsyncedDecision() && !commitsBySync()
            ? end
            : before.highWatermark();
    long stable = state.lastStableOffset(before.start(), highWatermark);
    state.publish(before.withEnd(end, before.active().sizeBytes(), highWatermark, stable));
    if (isDecision && state.replication.kind() == Kind.LEADER) {
      state.syncs.flushDecisionSoon(); // A follower asks for that after its whole response.
    }
    state.syncs.appended(batch.sizeBytes());
    return Appended.now(batch, before.start());
  }

  @GuardedBy("lock")
  private void beginWrite(long nowMs) {
    writeMs = nowMs;
    cached.appending(state.view().end(), nowMs);
  }

  /**
   * A sync of the segment checks that it still exists, but these acknowledgements wait for none.
   */
  @GuardedBy("lock")
  private void requireFile(Segment active) throws IOException {
    if (Math.abs(writeMs - fileCheckedMs) >= FILE_CHECK_INTERVAL_MS
        && (!commitsBySync() || state.syncs.journal.isOn())) {
      try {
        active.requireFile();
      } catch (IOException e) {
        state.fail(e);
        throw e;
      }
      fileCheckedMs = writeMs;
    }
  }

  /** Commits, flushes and notifies, outside the lock. */
  private void afterAppend(Offer[] offers, boolean mayBlock) {
    int written = 0;
    int awaited = 0;
    for (Offer offer : offers) {
      written += offer.isWritten() ? 1 : 0;
      awaited += offer.isWritten() && offer.isAwaited() ? 1 : 0;
    }
    if (written == 0) {
      if (state.isClosed()) {
        state.notifyListeners(); // A failed write may have closed it.
      }
      return;
    }
    try {
      if (commitsBySync()) {
        state.syncs.flushAppendsSoon(awaited);
      }
      if (mayBlock) { // Otherwise write() has found that these offers need no flush.
        state.flushIfDue();
      }
      state.notifyListeners();
    } catch (IOException | RuntimeException e) {
      for (Offer offer : offers) {
        if (offer.isAccepted()) {
          offer.reject(e);
        }
      }
    }
  }

  Appended appendOwn(RecordBatch batch, int leaderEpoch) throws IOException {
    Offer offer = new Offer(batch, leaderEpoch);
    write(new Offer[] {offer}, 0, 1, true, state.nowMs());
    if (state.isClosed()) {
      state.notifyListeners(); // A failed roll may have closed it.
    }
    Appended appended = offer.outcome();
    if (appended.lastOffset() < state.view().highWatermark()) {
      state.notifyListeners();
    }
    return appended;
  }

  /**
   * Reports that an append is blocked. Until the result is run, {@link PartitionLog#tryAppendAll}
   * writes to no log of this data directory.
   */
  public Runnable markBlocked() {
    return state.host().markBlocked(state.directory());
  }

  private boolean isDirectoryBlocked() {
    return state.host().isBlocked(state.directory());
  }

  /** Whether it is being written while its data directory is marked as blocked. */
  public boolean hasBlockedWrite() {
    return isDirectoryBlocked() && lock.isLocked();
  }

  /**
   * Whether an uncompressed batch of up to this size, with the current time, needs no roll, flush,
   * recompression or index file, and the lock is free. Only a log's single writer can rely on that.
   */
  public boolean canAppendAtOnce(int maxBytes) {
    if (isDirectoryBlocked() || !lock.tryLock()) {
      return false;
    }
    NonBlocking scope = NonBlocking.begin();
    try {
      return !state.isClosed()
          && state.settings().flushMessages() == Long.MAX_VALUE
          && state.settings().flushMs() == Long.MAX_VALUE
          && state.settings().coordinatorRules().packing().isEmpty()
          && rollRule.isFarFromRoll(state.view(), maxBytes, state.settings());
    } catch (IOException | WouldBlockException leftToTheAppend) {
      return false;
    } finally {
      scope.end();
      lock.unlock();
    }
  }

  /** Whether a segment has grown since {@link #tryReleasePreallocated}. */
  public boolean mayHavePreallocated() {
    LogView view = state.view();
    return view.active().mayHavePreallocated()
        || view.segmentList().stream().anyMatch(Segment::mayHavePreallocated);
  }

  /**
   * Frees the space that the file system has preallocated for the segments. It does not wait for
   * another thread, so the caller may hold the lock of any log.
   *
   * @return false if another thread has the log; try again
   */
  public boolean tryReleasePreallocated() {
    if (!mayHavePreallocated()) {
      return true;
    }
    if (!state.lockAppends(false)) {
      return false;
    }
    try {
      if (!state.isClosed()) {
        state.view().segmentList().forEach(Segment::releasePreallocated);
      }
      return true;
    } finally {
      lock.unlock();
    }
  }

  private boolean wouldNeedFlush(Offer[] offers, int from, int to) {
    long end = state.view().end();
    for (int i = from; i < to; i++) {
      end += offers[i].isPending() ? offers[i].batch().lastOffsetDelta() + 1L : 0;
    }
    return state.flusher.isDueAt(end, state.settings());
  }

  private static void dropUnpublished(Segment active, Exception failure) {
    try {
      active.cutExcess();
    } catch (IOException alsoFailed) {
      failure.addSuppressed(alsoFailed); // The segment truncates again before its next write.
    }
  }

  /** Otherwise an append commits itself, and its acknowledgement means the page cache. */
  private boolean commitsBySync() {
    return state.settings().durability() == Durability.FSYNC;
  }

  void syncDecisions(Decisions declared) {
    decisions = Optional.of(declared);
  }

  Optional<Decisions> decisions() {
    return decisions;
  }

  // ---- Roll

  /** Seals the active segment and starts a new one at the end offset. */
  void roll() throws IOException {
    lock.lock();
    try {
      NonBlocking.check();
      LogView before = state.view();
      saveEpochsForFirstRoll();
      seal(before);
      state.publish(before.withActive(state.createSegment(before.end())));
      rollRule.drawJitter(state.settings());
      state.syncs.rolled(before.active().sizeBytes());
    } finally {
      lock.unlock();
    }
  }

  /** Completes the active segment's indexes, and writes the producer snapshot at its end. */
  @GuardedBy("lock")
  private void seal(LogView before) throws IOException {
    Segment sealed = before.active();
    // After a power cut, the lost end of a segment would look like compaction. A replica needs no
    // sync: it compacts only below its saved recovery point, and truncates at any later gap.
    if (!state.replication.isReplica()
        && state.flusher.syncedEnd() < before.end()
        && state.mayHaveGaps()) {
      try {
        Flusher.orFail(sealed::syncLog);
        Flusher.orFail(() -> state.disk().syncDirectory(before.directory()));
      } catch (SyncFailedException e) {
        state.fail(e);
        throw e;
      }
    }
    sealed.seal();
    try {
      state.producers.takeSnapshot(before.end());
    } catch (DiskFullException full) {
      if (!state.producers.states().all().isEmpty()) {
        throw full;
      }
      // It would be empty, and only a roll lets a deletion free the last segment.
    }
  }

  /** Nothing else would show that a replica's first segment is missing. */
  private void saveEpochsForFirstRoll() throws IOException {
    try {
      if (state.replication.isReplica() && state.view().segmentCount() == 1) {
        state.epochs.save();
      }
    } catch (DiskFullException full) {
      // Retention must be able to roll, and the next flush saves them.
    }
  }

  void rollIfNotEmpty() throws IOException {
    try {
      state.exclusively(() -> {
        if (state.view().active().sizeBytes() > 0) {
          roll();
        }
      });
    } catch (SyncFailedException closedIt) {
      state.notifyListeners();
      throw closedIt;
    }
  }

  /** Starts a segment after a gap. Call it {@linkplain LogHandle#exclusively exclusively}. */
  public void continueAt(long offset) throws IOException {
    state.checkIsExclusive();
    state.view().active().seal();
    state.producers.takeSnapshot(offset);
    LogView next = state.view().withActive(state.createSegment(offset));
    state.publish(next.withEnd(offset, 0, next.highWatermark(), next.stable()));
    state.sync();
    state.callbacks.saveRecoveryPoint(); // Otherwise recovery takes the gap for a lost write.
  }

  // ---- Follower

  /** Appends the batches from an index on that share one write, and returns the next index. */
  public int appendFetched(Kind role, int leaderEpoch, List<RecordBatch> batches, int first)
      throws IOException {
    RecordBatch head = batches.get(first);
    if (state.view().segmentCount() == 1 && isRollDueFor(head)) {
      saveEpochsForFirstRoll(); // Outside the lock, which a change of role needs.
    }
    lock.lock();
    try {
      state.requireOpen();
      state.replication.requireRole(role, leaderEpoch);
      if (rollRule.isDueForFetched(state.view(), head, state.settings())) {
        roll();
      }
      Segment active = state.view().active();
      int end = first;
      int bytes = 0;
      boolean hasGap = false;
      long next = state.view().end();
      do {
        RecordBatch batch = batches.get(end++);
        hasGap |= batch.baseOffset() > next;
        next = batch.nextOffset();
        bytes += batch.sizeBytes();
      } while (end < batches.size()
          && rollRule.allowsFetched(
              active, batches.get(end), state.settings(), bytes, end - first));
      if (hasGap) {
        state.replication.allowGaps();
      }
      if (!state.topicPartition().topic().startsWith("__")) { // Coordinators may use the reserve.
        state.host().takeRoom(state.directory(), bytes);
      }
      writeFetched(active, batches.subList(first, end));
      return end;
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private void writeFetched(Segment active, List<RecordBatch> run) throws IOException {
    beginWrite(state.nowMs());
    try {
      active.writePastEnd(FetchedBatches.bytes(run.get(0), run.get(run.size() - 1)));
      for (RecordBatch batch : run) {
        active.index(batch);
        publishBatch(batch, null);
      }
    } catch (IOException | RuntimeException e) {
      dropUnpublished(active, e);
      throw e;
    }
  }

  /** Whether fetched batches need no roll and leave no gap, and the lock is free. */
  public boolean canAppendAtOnce(List<RecordBatch> batches) throws IOException {
    if (!state.lockAppends(false)) {
      return false;
    }
    try {
      state.requireOpen();
      long next = state.view().end();
      int bytes = 0;
      for (int i = 0; i < batches.size(); i++) {
        RecordBatch batch = batches.get(i);
        if (batch.baseOffset() != next
            || !rollRule.allowsFetched(state.view().active(), batch, state.settings(), bytes, i)) {
          return false;
        }
        next = batch.nextOffset();
        bytes += batch.sizeBytes();
      }
      return true;
    } finally {
      lock.unlock();
    }
  }

  private boolean isRollDueFor(RecordBatch fetched) throws IOException {
    lock.lock();
    try {
      state.requireOpen();
      return !rollRule.allowsFetched(state.view().active(), fetched, state.settings(), 0, 0);
    } finally {
      lock.unlock();
    }
  }
}
