package io.tidelog.log;

import io.tidelog.checkpoint.TopicId;
import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.disk.DiskFullException;
import io.tidelog.disk.Internal;
import io.tidelog.disk.NonBlocking;
import io.tidelog.disk.WouldBlockException;
import io.tidelog.limit.Limit;
import io.tidelog.log.ReplicaRole.Kind;
import io.tidelog.producer.ActiveProducer;
import io.tidelog.producer.EndTransactionMarker;
import io.tidelog.producer.FirstBatch;
import io.tidelog.producer.OffsetRange;
import io.tidelog.producer.ProducerState;
import io.tidelog.producer.ProducerStateException;
import io.tidelog.producer.ProducerStates;
import io.tidelog.producer.TransactionGuard;
import io.tidelog.producer.WrittenBatch;
import io.tidelog.record.RecordBatch;
import io.tidelog.segment.AbortedTransaction;
import io.tidelog.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The log of one partition. This class alone holds the partition's locks and publishes its {@link
 * LogView}. There is one writer at a time; readers take no lock and work on one view.
 *
 * <p>An append validates its batches outside the lock. Under the lock it checks producer state,
 * rolls if necessary, assigns offsets, writes, and publishes the next view. Readers see nothing of
 * a batch before that, and the bytes of a failed write are truncated.
 *
 * <p>In a cluster the log is a replica, and {@link LogReplica} says who may change it.
 *
 * <p>Lock order: {@code flushLock}, then {@code lock}. A flush holds only the first and an append
 * only the second, so appends continue during an fsync. Listeners are called after the change, with
 * no lock held.
 */
public final class PartitionLog implements Appender {

  private final Identity identity;
  private final LogSurroundings around;
  private final LogHost host;
  private final LogCallbacks callbacks;
  private final LogState state;
  private final ReentrantLock lock;
  private final LeaderEpochs epochs;
  private final LogProducers producers;
  private final Flusher flusher;
  private final RollRule rollRule;
  private final LogSyncs syncs;
  private final AbortedCheck abortedCheck;
  private final AbortedTransactions aborts;
  private final LogReader reader;
  private final LogStart start;
  private final LogTier tier;
  private final LogTruncation truncation;
  private final CachedData cached;
  private final TimeSearch.Memory scannedTimes = new TimeSearch.Memory();

  private final Replication replication;
  private final LostRanges lost;
  private final LogHealing healing;
  private final LogLosses losses;

  /** See {@link #syncDecisions}. */
  private volatile Optional<Decisions> decisions = Optional.empty();

  /** See {@link #fenceEpochsBelow}. */
  private volatile int fencedBelowEpoch = Integer.MIN_VALUE;

  /** The end at startup, or of the tail that this replica has copied after its election. */
  private volatile long inheritedEnd;

  private volatile boolean hasInheritedTail;
  private volatile boolean preventsGaps;

  /**
   * Identifies a log.
   *
   * @param topicPartition its name
   * @param topicId the id of its topic
   * @param directory its directory when it was opened
   */
  public record Identity(TopicPartition topicPartition, TopicId topicId, Path directory) {}

  public PartitionLog(
      Identity identity, LogSurroundings around, LogSettings settings, LogContents contents) {
    this.identity = identity;
    this.around = around;
    this.host = around.host();

    this.lost = contents.lost();

    this.losses = new LogLosses(this, lost);
    this.replication =
        host.replicaHost()
            .<Replication>map(replicaHost -> new LogReplica(this, around, replicaHost))
            .orElseGet(Replication.SingleCopy::new);
    this.syncs = new LogSyncs(this, host);
    this.callbacks = new LogCallbacks(this, host, new ListenerSet<>());
    this.state =
        new LogState(
            identity.topicPartition, around, callbacks, syncs, replication, settings, contents);
    this.lock = state.appendLock();
    this.healing = new LogHealing(this, lost);
    this.inheritedEnd = contents.end();
    this.epochs = contents.epochs();
    this.producers = contents.producers();
    this.flusher = state.flusher();
    this.rollRule = new RollRule(around.clock(), around.random(), state.segmentBudget());

    this.cached = new CachedData(around.clock());
    this.abortedCheck = new AbortedCheck(this, producers, host::repaired);
    this.aborts = new AbortedTransactions(abortedCheck, view());
    this.reader = new LogReader(identity.topicPartition.toString(), aborts);
    this.tier = new LogTier(this);
    this.start = new LogStart(state, syncs, healing, losses, this::roll);
    this.truncation =
        new LogTruncation(state, start, aborts, healing, this::roll, this::doubtTransactions);
    replication.checkEpochsIn(view());
    healing.awaitEnd();
    rollRule.drawJitter(settings);
  }

  // ---- State

  public TopicPartition topicPartition() {
    return identity.topicPartition;
  }

  public TopicId topicId() {
    return identity.topicId;
  }

  /** The partition's current directory. */
  public Path directory() {
    return view().directory();
  }

  /** The current offsets. */
  public LogView view() {
    return state.view();
  }

  public LogSettings settings() {
    return state.settings();
  }

  /** Applies new settings to the next append, roll, retention run and flush. */
  public void apply(LogSettings next) {
    state.apply(next);
    if (host.hasCopy(topicPartition(), next)) {
      lost.expectCopy();
    }
    if (replication.isReplica() && replication.kind() == Kind.LEADER) {
      syncSoon();
    }
  }

  /** The offset below which everything is durable. */
  public long recoveryPoint() {
    return flusher.recoveryPoint();
  }

  /** The offset below which the records are durable, even if their indexes are not. */
  @Internal
  public long syncedEnd() {
    return flusher.syncedEnd();
  }

  /** The log start offset that a checkpoint must hold: the current one, or a pending newer one. */
  public long startToSave() {
    return start.toSave();
  }

  /** Read-only descriptions of the segments, by ascending base offset. The last one is active. */
  public List<SegmentInfo> segmentInfos() {
    return view().segmentInfos();
  }

  /**
   * The live segments, by ascending base offset.
   *
   * @deprecated changing one of these bypasses the log's lock and corrupts the log; use {@link
   *     #segmentInfos}
   */
  @Deprecated
  public List<Segment> segments() {
    return List.of(view().segments());
  }

  /** The total size of the segments' {@code .log} files. */
  public long sizeBytes() {
    return view().sizeBytes();
  }

  public boolean isClosed() {
    return state.isClosed();
  }

  /** Notifies the listener of every later change of the offsets. Adding it again has no effect. */
  public void addListener(LogListener listener) {
    callbacks.listeners().add(listener);
  }

  /** Removes the listener, if present. A change in progress may still notify it. */
  public void removeListener(LogListener listener) {
    callbacks.listeners().remove(listener);
  }

  /** Where a leader epoch ends in this log. */
  public EpochEnd endOfEpoch(int leaderEpoch) {
    return epochs.endOf(leaderEpoch, view().end());
  }

  /**
   * For a log without a replica's roles: once it has a batch of this leader epoch, it rejects the
   * appends that began in an earlier one.
   */
  @Internal
  public void fenceEpochsBelow(int leaderEpoch) {
    fencedBelowEpoch = leaderEpoch;
  }

  /** The largest leader epoch in this log, or -1. */
  public int latestEpoch() {
    return epochs.latest();
  }

  /** The leader epoch of the record at this offset, or -1. */
  public int epochAt(long offset) {
    return epochs.at(offset);
  }

  /**
   * @throws LogClosedException the log is closed or has failed
   */
  @Internal
  public void requireOpen() {
    state.requireOpen();
  }

  /** Calls the listeners, for a change outside the log. */
  @Internal
  public void notifyListeners() {
    state.notifyListeners();
  }

  // ---- Append

  /**
   * Validates one batch, writes its base offset and leader epoch into the given buffer, and appends
   * it. With page-cache durability the high watermark has advanced when this returns; with fsync it
   * advances later, and listeners are notified.
   *
   * @throws io.tidelog.record.InvalidBatchException the batch is invalid; nothing was written
   * @throws ProducerStateException its sequence, epoch or transaction is wrong; nothing was written
   * @throws LogClosedException the log is closed or has failed
   * @throws NoRoomException a client's batch would use the disk reserve; nothing was written
   * @throws DiskFullException the disk is full; nothing was published
   */
  public Appended append(ByteBuffer produced, int leaderEpoch, AppendSource source)
      throws IOException {
    return append(produced, leaderEpoch, source, TransactionGuard.NONE);
  }

  /**
   * Like {@link #append(ByteBuffer, int, AppendSource)}, for the first batch of a transaction in
   * this partition.
   *
   * @param guard from {@link #guardTransaction}, once the transaction coordinator has confirmed
   *     that this partition is part of the transaction
   */
  public Appended append(
      ByteBuffer produced, int leaderEpoch, AppendSource source, TransactionGuard guard)
      throws IOException {
    Offer offer = new Offer(produced, leaderEpoch, source, guard);
    appendOffers(true, offer);
    return offer.outcome();
  }

  /**
   * Appends a batch that this process has built, without validating it. It may be larger than a
   * segment. With fsync durability, the caller requests the flush from {@link #syncs}.
   */
  @Internal
  public Appended appendOwn(RecordBatch batch, int leaderEpoch) throws IOException {
    Offer offer = new Offer(batch, leaderEpoch);
    write(new Offer[] {offer}, 0, 1, true, around.clock().millis());
    if (isClosed()) {
      notifyListeners(); // A failed roll may have closed it.
    }
    Appended appended = offer.outcome();
    if (appended.lastOffset() < view().highWatermark()) {
      notifyListeners();
    }
    return appended;
  }

  /**
   * Appends the marker that ends a producer's transaction, even if none is open.
   *
   * @throws ProducerStateException a newer producer or coordinator epoch has fenced the marker;
   *     nothing was written
   */
  public Appended appendMarker(EndTransactionMarker marker, int leaderEpoch) throws IOException {
    Offer offer = new Offer(marker, leaderEpoch);
    appendOffers(true, offer);
    return offer.outcome();
  }

  /**
   * Appends clients' batches with the same result as one {@link #append} each, but with as few
   * writes as possible, since large writes cost the kernel less per byte. Each offer gets its own
   * outcome; offers that share a failed write are rejected together.
   */
  @Override
  public void appendAll(List<Offer> offers) {
    appendOffers(true, offers.toArray(Offer[]::new));
  }

  /**
   * Like {@link #appendAll}, but never waits for the disk or long for the lock. It {@linkplain
   * Offer#isDeferred defers} the first offer that would have to, and all later ones.
   */
  @Internal
  @Override
  public void tryAppendAll(List<Offer> offers) {
    appendOffers(false, offers.toArray(Offer[]::new));
  }

  /**
   * Whether an uncompressed batch of up to this size, with the current time, needs no roll, flush,
   * recompression or index file, and the lock is free. Only a log's single writer can rely on that.
   */
  @Internal
  public boolean canAppendAtOnce(int maxBytes) {
    if (!lock.tryLock()) {
      return false;
    }
    NonBlocking scope = NonBlocking.begin();
    try {
      return !isClosed()
          && settings().flushMessages() == Long.MAX_VALUE
          && settings().flushMs() == Long.MAX_VALUE
          && settings().coordinatorRules().packing().isEmpty()
          && rollRule.isFarFromRoll(view(), maxBytes, settings());
    } catch (IOException | WouldBlockException leftToTheAppend) {
      return false;
    } finally {
      scope.end();
      lock.unlock();
    }
  }

  /** The only append path. */
  private void appendOffers(boolean mayBlock, Offer... offers) {
    try (Validation validation = around.validations().borrow()) {
      long nowMs = around.clock().millis();
      int from = 0;
      for (int i = 0; i < offers.length; i++) {
        offers[i].validate(validation, settings(), nowMs);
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
    if (!state.lockAppends(mayBlock)) {
      offers[next].reject(new WouldBlockException());
      return;
    }
    NonBlocking scope = mayBlock ? null : NonBlocking.begin();
    try {
      if (!mayBlock && wouldNeedFlush(offers, next, to)) {
        offers[next].reject(new WouldBlockException());
        return;
      }
      cached.appending(view().end(), nowMs);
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

  private boolean wouldNeedFlush(Offer[] offers, int from, int to) {
    long end = view().end();
    for (int i = from; i < to; i++) {
      end += offers[i].isPending() ? offers[i].batch().lastOffsetDelta() + 1L : 0;
    }
    return flusher.isDueAt(end, settings());
  }

  /**
   * Appends one offer together with the following ones that can share its write.
   *
   * @return the index of the first offer that it did not handle
   */
  private int writeRun(Offer[] offers, int first, int limit) {
    int end = first + 1;
    try {
      Offer head = offers[first];
      if (!admitOrRecall(head)) {
        return end;
      }
      if (rollRule.isDue(view(), head.batch(), settings())) {
        roll();
      }
      head.assignOffsets(view().end());
      BatchRun run = end < limit ? new BatchRun(head.batch()) : null;
      for (; end < limit; end++) {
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

  /** Checks producer state and free space. Returns false for a duplicate, which it accepts. */
  private boolean admit(Offer offer) throws IOException {
    requireOpen();
    replication.admitAsLeader(offer);
    if (offer.leaderEpoch() < fencedBelowEpoch && offer.leaderEpoch() < epochs.latest()) {
      throw new FencedLogException(
          topicPartition() + " has left leader epoch " + offer.leaderEpoch());
    }
    if (offer.isFromClient() && isHeld()) {
      throw new FencedLogException(
          topicPartition() + " may lack records that are in the remote store or the backup");
    }
    if (mustWaitForRestore(offer)) {
      throw new FencedLogException(topicPartition() + " is restoring the state of its producers");
    }
    if (offer.wouldOvertake(producers)) {
      throw new FencedLogException(topicPartition() + " awaits an earlier batch of this producer");
    }
    Optional<WrittenBatch> duplicate = offer.checkAgainst(producers);
    if (duplicate.isPresent()) {
      long last = duplicate.get().lastOffset();
      if (healing.awaitsAfter(last) && healing.isLost(last)) {
        throw new FencedLogException(topicPartition() + " has lost the first copy of this batch");
      }
      offer.accept(Appended.again(duplicate.get(), view().start()));
      return false;
    }
    if (offer.isFromClient()) {
      host.takeRoom(view().directory(), offer.batch().sizeBytes());
    }
    return true;
  }

  /**
   * Like {@link #admit}, but rejects a retry only if its first copy is neither in the log nor in a
   * lost range. The search for that copy releases the lock, so all checks run again after it.
   */
  private boolean admitOrRecall(Offer offer) throws IOException {
    while (true) {
      try {
        return admit(offer);
      } catch (ProducerStateException rejected) {
        boolean isRetry = offer.isFromClient() && producers.hasPassed(offer.batch());
        if (isRetry && producers.needsRecall(offer.batch())) {
          producers.recallByScanning(offer.batch().producerId(), view(), lock);
        } else if (isRetry && awaitsRestore()) {
          throw new FencedLogException(topicPartition() + " may have lost a copy of this batch");
        } else {
          throw rejected;
        }
      }
    }
  }

  private boolean mustWaitForRestore(Offer offer) {
    return healing.holdsProducers() && offer.isFromClient() && offer.batch().hasProducerId();
  }

  /** Any doubt ends a run, so that shared writes produce the same files as single appends. */
  private boolean canJoin(BatchRun run, Offer offer) throws IOException {
    return replication.leadsIn(offer.leaderEpoch())
        && offer.leaderEpoch() >= fencedBelowEpoch
        && !mustWaitForRestore(offer)
        && rollRule.allowsAfter(run, view().active(), offer.batch(), settings())
        && isNextInSequence(run, offer)
        && host.takeKnownRoom(view().directory(), offer.batch().sizeBytes());
  }

  private boolean isNextInSequence(BatchRun run, Offer offer) {
    RecordBatch earlier = run.lastOfProducerOf(offer.batch());
    if (earlier != null) {
      return producers.states().continues(earlier, offer.batch());
    }
    try {
      return !offer.wouldOvertake(producers) && offer.checkAgainst(producers).isEmpty();
    } catch (ProducerStateException reportedWhenItStartsTheNextRun) {
      return false;
    }
  }

  /**
   * @param run null for a last or only offer, which needs no gathering write
   */
  private void writeAndPublish(Offer[] offers, int from, int to, BatchRun run) throws IOException {
    Segment active = view().active();
    try {
      if (run != null) {
        active.writeAhead(run.batches());
      }
      for (int i = from; i < to; i++) {
        if (offers[i].isPending()) {
          RecordBatch batch = offers[i].batch();
          if (run != null) {
            active.note(batch);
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

  private static void dropUnpublished(Segment active, Exception failure) {
    try {
      active.cutExcess();
    } catch (IOException alsoFailed) {
      failure.addSuppressed(alsoFailed); // The segment truncates again before its next write.
    }
  }

  /** Applies the last batch of the active segment to epochs and producers, and publishes it. */
  private Appended publishBatch(RecordBatch batch, String client) throws IOException {
    LogView before = view();
    BrokenInvariant.check(
        batch.baseOffset() == before.end()
            || (batch.baseOffset() > before.end() && replication.kind() == Kind.FOLLOWER),
        "base offset of an appended batch == end offset",
        batch.baseOffset(),
        before.end());
    if (replication.kind() == Kind.FOLLOWER) {
      // The first epoch also records the log start offset.
      epochs.learn(
          batch.leaderEpoch(),
          before.start() == before.end() ? before.start() : batch.baseOffset());
    } else {
      epochs.note(batch.leaderEpoch(), batch.baseOffset());
    }
    Optional<AbortedTransaction> aborted = producers.apply(batch, client);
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
      flusher.decided(end);
    }
    long highWatermark =
        !replication.isReplica() && !flusher.hasUnsyncedDecision()
            ? commitment().highWatermarkAfter(before.highWatermark(), end)
            : before.highWatermark();
    long stable = state.lastStableOffset(before.start(), highWatermark);
    state.publish(before.withEnd(end, before.active().sizeBytes(), highWatermark, stable));
    if (isDecision && replication.kind() == Kind.LEADER) {
      syncs.flushSoon(); // A follower asks for that after its whole response.
    }
    syncs.appended(batch.sizeBytes());
    return Appended.now(batch, before.start());
  }

  /** Commits, flushes and notifies, outside the lock. */
  private void afterAppend(Offer[] offers, boolean mayBlock) {
    int written = 0;
    for (Offer offer : offers) {
      written += offer.isWritten() ? 1 : 0;
    }
    if (written == 0) {
      return;
    }
    try {
      callbacks.written(commitment(), written);
      if (mayBlock) { // Otherwise write() has found that these offers need no flush.
        flushIfDue();
      }
      notifyListeners();
    } catch (IOException | RuntimeException e) {
      for (Offer offer : offers) {
        if (offer.isAccepted()) {
          offer.reject(e);
        }
      }
    }
  }

  private Commitment commitment() {
    return host.commitment(settings().durability());
  }

  /** Seals the active segment and starts a new one at the end offset. Requires the lock. */
  private void roll() throws IOException {
    NonBlocking.check();
    LogView before = view();
    Segment sealed = before.active();
    saveEpochsForFirstRoll();
    if (preventsGaps && state.mayHaveGaps()) {
      try {
        Flusher.orFail(sealed::syncLog);
        Flusher.orFail(() -> around.disk().syncDirectory(before.directory()));
      } catch (SyncFailedException e) {
        state.fail(e);
        throw e;
      }
    }
    sealed.seal();
    try {
      producers.takeSnapshot(before.end());
    } catch (DiskFullException full) {
      if (!producers.states().all().isEmpty()) {
        throw full;
      }
      // It would be empty, and only a roll lets a deletion free the last segment.
    }
    state.publish(before.withActive(state.createSegment(before.end())));
    rollRule.drawJitter(settings());
    syncs.rolled(sealed.sizeBytes());
  }

  /**
   * Ensures that a power cut loses only the log's last records. Recovery cannot tell the lost end
   * of a segment from compaction, so a compacted log then syncs each segment before it rolls.
   */
  @Internal
  public void preventGaps() {
    preventsGaps = true;
  }

  /** Nothing else would show that a replica's first segment is missing. */
  void saveEpochsForFirstRoll() throws IOException {
    try {
      if (replication.isReplica() && view().segmentCount() == 1) {
        epochs.save();
      }
    } catch (DiskFullException full) {
      // Retention must be able to roll, and the next flush saves them.
    }
  }

  /** Rolls unless the active segment is empty. */
  @Internal
  public void rollIfNotEmpty() throws IOException {
    try {
      state.exclusively(
          () -> {
            if (view().active().sizeBytes() > 0) {
              roll();
            }
          });
    } catch (SyncFailedException closedIt) {
      notifyListeners();
      throw closedIt;
    }
  }

  // ---- Read

  /**
   * Reads whole batches, starting with the one that contains {@code offset}, up to {@code
   * maxBytes}. The first batch is returned even if it is larger. The result is empty if {@code
   * offset} is between the bound and the end offset.
   *
   * @throws OffsetOutOfRangeException below the start offset or above the end offset
   * @throws io.tidelog.segment.CorruptLogException the segment is corrupt at this offset
   */
  public LogSlice read(long offset, int maxBytes, ReadUpTo upTo) throws IOException {
    return query(now -> read(now, new LogReader.Request(offset, maxBytes, upTo, null)));
  }

  private LogSlice read(LogView now, LogReader.Request request) throws IOException {
    return lost.restores() ? healing.read(reader, now, request) : reader.read(now, request);
  }

  /** Like {@link #read}, but empty if the first batch does not fit in {@code maxBytes}. */
  public LogSlice readWithin(long offset, int maxBytes, ReadUpTo upTo) throws IOException {
    LogSlice slice = read(offset, maxBytes, upTo);
    if (slice.sizeBytes() <= maxBytes) {
      return slice;
    }
    slice.release();
    return LogSlice.EMPTY;
  }

  /**
   * Like {@link #read}, for data that is known to be in the page cache.
   *
   * @throws WouldBlockException the read, or sending its result, could wait for the disk
   */
  @Internal
  public LogSlice tryRead(long offset, int maxBytes, ReadUpTo upTo) throws IOException {
    NonBlocking scope = NonBlocking.begin();
    try {
      return query(now -> read(now, new LogReader.Request(offset, maxBytes, upTo, cached)));
    } finally {
      scope.end();
    }
  }

  /**
   * Loads a slice into the page cache, and for a sequential reader also the data after it.
   *
   * @param offset the offset for which the slice was read
   * @return the number of bytes read ahead, about {@code maxAheadBytes} at most
   */
  @Internal
  public int load(LogSlice slice, long offset, int maxAheadBytes) {
    return slice.sizeBytes() == 0 ? 0 : cached.load(view(), slice, offset, maxAheadBytes);
  }

  /** Whether a sequential reader with this slice will soon reach cold data. It never waits. */
  @Internal
  public boolean needsReadAhead(LogSlice slice, long offset, int maxAheadBytes) {
    return slice.segment() != null && cached.needsReadAhead(view(), slice, offset, maxAheadBytes);
  }

  /** Loads the data after a slice for a sequential reader, which does not wait for it. */
  @Internal
  public void readAhead(LogSlice slice, long offset, int maxAheadBytes, BooleanSupplier mustStop) {
    if (slice.segment() != null) {
      cached.readAhead(view(), slice, offset, maxAheadBytes, mustStop);
    }
  }

  /** The lowest readable offset below the bound whose timestamp is at or after the target. */
  public OffsetAtTime offsetAtTime(long timestampMs, ReadUpTo upTo) throws IOException {
    OffsetAtTime found =
        query(
            now ->
                TimeSearch.in(
                    now, around.validations(), search -> search.atOrAfter(timestampMs, upTo)));
    return healing.notPastLost(found);
  }

  /** The first record that has the largest timestamp. */
  public OffsetAtTime offsetOfMaxTimestamp() throws IOException {
    return query(
        now -> TimeSearch.in(now, around.validations(), search -> search.latest(scannedTimes)));
  }

  /** A query on one view; returns null if one of the view's segments was retired meanwhile. */
  @FunctionalInterface
  private interface Query<T> {
    T on(LogView view) throws IOException;
  }

  private <T> T query(Query<T> query) throws IOException {
    while (true) {
      T result = query.on(state.openView());
      if (result != null) {
        return result;
      }
      NonBlocking.check(); // The next view may come only after an fsync.
      Thread.onSpinWait();
    }
  }

  // ---- Producers and transactions

  /**
   * Returns the guard that the first batch of a transaction needs. Take it before asking the
   * transaction coordinator whether this partition is part of the transaction.
   *
   * @return empty if the transaction is already open here in that epoch
   * @throws ProducerStateException the producer epoch is stale
   */
  public Optional<TransactionGuard> guardTransaction(FirstBatch batch) {
    return state.withProducers(states -> states.guard(batch, around.clock().millis()));
  }

  /**
   * Like {@link #guardTransaction}, and charges a new producer to a client.
   *
   * @throws WouldBlockException another thread holds the lock for long, and this one may not wait
   */
  @Internal
  public Optional<TransactionGuard> guardTransactionOf(
      String client, FirstBatch batch, boolean mayWait) {
    if (!state.lockAppends(mayWait)) {
      throw new WouldBlockException();
    }
    try {
      return producers.states().guard(batch, client, around.clock().millis());
    } finally {
      lock.unlock();
    }
  }

  /** See {@link ProducerStates#claim}. */
  @Internal
  public void claimProducer(long producerId, String client) {
    state.betweenAppends(() -> producers.states().claim(producerId, client, state.nowMs()));
  }

  /** A consistent snapshot of the state of all producers. */
  public List<ActiveProducer> activeProducers() {
    return state.withProducers(ProducerStates::active);
  }

  /** The state of one producer. */
  public Optional<ActiveProducer> activeProducer(long producerId) {
    return state.withProducers(states -> states.active(producerId));
  }

  /**
   * Puts all open transactions in doubt, if the log has a host that resolves them. Call it whenever
   * the log may have come to lack a marker, before its producers can write.
   */
  @Internal
  public void doubtTransactions() {
    Consumer<DoubtedTransaction> resolver = host.resolver().orElse(null);
    state.betweenAppends(
        () -> {
          ProducerStates states = producers.states();
          if (resolver != null
              && states.firstOpenTransaction().isPresent()
              && replication.kind() == Kind.LEADER) {
            states.noteGap(Long.MAX_VALUE);
            for (ProducerState open : states.inTransaction()) {
              resolver.accept(
                  new DoubtedTransaction(
                      this, lost, states.active(open.producerId()).orElseThrow()));
            }
          }
        });
  }

  /**
   * Makes the log sync its {@link Decisions}. The invariant: <b>a decision commits only when every
   * in-sync replica has synced it.</b> Until then the log behaves as with fsync durability.
   */
  @Internal
  public void syncDecisions(Decisions declared) {
    state.betweenAppends(
        () -> {
          decisions = Optional.of(declared);
          if (hasOwnDecisions() || hasMarkers()) {
            flusher.decided(view().end()); // The last run may have been killed before its sync.
          }
        });
  }

  /** Whether the topic's owner has declared decisions. */
  private boolean hasOwnDecisions() {
    return decisions.orElse(Decisions.ABORT_MARKERS) != Decisions.ABORT_MARKERS;
  }

  /** This elected replica now ends where another one did after a crash. */
  void inheritTail() {
    inheritedEnd = view().end();
    hasInheritedTail = true;
  }

  /** Whether the log continues after a crash of brokers that synced their decisions. */
  boolean followsSyncedCrash() {
    return host.hadSyncedDecisions(directory()) || (hasInheritedTail && decisions.isPresent());
  }

  /** Whether a transaction from before this startup is still open. */
  @Internal
  public boolean hasInheritedTransaction() {
    return state.withProducers(ProducerStates::firstOpenTransaction).orElse(inheritedEnd)
        < inheritedEnd;
  }

  /** Whether a known producer has ended a transaction here. */
  boolean hasMarkers() {
    return state.withProducers(
        states -> states.all().stream().anyMatch(one -> one.coordinatorEpoch() >= 0));
  }

  /** See {@link ProducerStates#confirmOpen}. */
  void confirmOpen(long producerId, long start) {
    state.betweenAppends(() -> producers.states().confirmOpen(producerId, start));
  }

  /** Counts this log's producers against a shared limit until the log is closed; null ends that. */
  @Internal
  public void limitProducers(Limit limit) {
    state.limitProducers(limit);
  }

  /** Like {@link #limitProducers}, for segments. */
  @Internal
  public void limitSegments(Limit limit) {
    state.limitSegments(limit);
  }

  /** Removes producers that have been idle for longer than producer.id.expiration.ms. */
  public void expireProducers() {
    state.betweenAppends(() -> producers.states().removeExpired(state.producerCutoffMs()));
  }

  /**
   * The outcome of the transaction that contains a producer's batch, as read_committed consumers
   * see it. This holds even if the marker is lost; {@link TransactionReplay} has the rule.
   *
   * @param offset the base offset of a transactional batch of this producer
   * @return empty while the transaction is open
   */
  public Optional<EndTransactionMarker.Outcome> transactionOutcome(long producerId, long offset)
      throws IOException {
    boolean isOpen =
        offset >= view().stable()
            && activeProducer(producerId)
                .filter(producer -> producer.transactionStart().orElse(Long.MAX_VALUE) <= offset)
                .isPresent();
    if (isOpen) {
      return Optional.empty();
    }
    boolean isAborted =
        abortedBetween(offset, offset + 1).stream()
            .anyMatch(aborted -> aborted.producerId() == producerId);
    return Optional.of(
        isAborted ? EndTransactionMarker.Outcome.ABORT : EndTransactionMarker.Outcome.COMMIT);
  }

  /** The aborted transactions that have records in a range of offsets, and perhaps others. */
  List<AbortedTransaction> abortedBetween(long from, long upTo) throws IOException {
    return query(now -> aborts.between(now, Math.max(from, now.start()), upTo));
  }

  /** All that overlap a range, also if the log lacks their records. It may read the whole log. */
  List<AbortedTransaction> abortedByScanning(long from, long upTo) throws IOException {
    return query(now -> aborts.betweenByScanning(now, Math.max(from, now.localStart()), upTo));
  }

  /** The last batch of each known producer, by producer id. */
  Map<Long, LastBatch> lastBatches() {
    return state.withProducers(
        states ->
            states.all().stream()
                .collect(
                    Collectors.toMap(
                        ProducerState::producerId,
                        one -> new LastBatch(one.lastOffset(), one.epoch()))));
  }

  // ---- Log start offset

  /**
   * Announces that the records below an offset are to be deleted, without touching the disk. The
   * next write of the checkpoint includes it, so many logs that plan first share one write. Has no
   * effect above the high watermark.
   */
  @Internal
  public void planStart(long offset) {
    start.plan(offset);
  }

  /** Whether the log has yet to advance to an offset of {@link #planStart}. */
  @Internal
  public boolean hasPlannedStart() {
    return start.hasPlan();
  }

  /**
   * Writes the checkpoint with the offset of {@link #planStart}. All logs of a data directory share
   * that file, so the flushes of this one must not wait for it.
   */
  @Internal
  public void savePlannedStart() throws IOException {
    start.savePlan();
  }

  /**
   * Like {@link #advanceStart}, after {@link #planStart}. A failure is retried in the background.
   */
  @Internal
  public void advancePlannedStart(long offset) throws IOException {
    start.advanceAfterPlan(offset);
  }

  /** Advances to the offset of {@link #planStart}, unless a truncation has withdrawn it. */
  @Internal
  public void applyPlannedStart() throws IOException {
    start.applyPlan();
  }

  /** Runs {@link #applyPlannedStart} in the background until it succeeds. */
  @Internal
  public void applyPlannedStartSoon() {
    start.applyPlanSoon();
  }

  /**
   * Implements DeleteRecords: checkpoints the new log start offset, then publishes it. Has no
   * effect if the log already starts there or later. The next retention run deletes the segments
   * below it.
   *
   * @throws OffsetOutOfRangeException negative, or above the high watermark
   */
  public void advanceStart(long offset) throws IOException {
    start.advance(offset);
  }

  /**
   * Deletes the segments that are entirely below an offset. The new log start offset is durable
   * before any file is removed. If the offset covers the whole log, the log rolls first.
   *
   * @return the number of deleted segments
   */
  public int dropSegmentsBelow(long offset) throws IOException {
    return start.dropSegmentsBelow(offset);
  }

  // ---- Truncation

  /**
   * Durably truncates the log to the batch boundary at or before an offset, together with its
   * leader epochs and producer state. A disk failure closes the log. Truncating the marker of a
   * transaction that compaction has already processed may not reopen the transaction.
   *
   * @throws OffsetOutOfRangeException below the start offset
   */
  public void truncateTo(long offset) throws IOException {
    state.exclusivelyAndNotify(
        () -> {
          truncation.truncate(offset);
          doubtTransactions();
        });
  }

  // ---- Replica

  /** Whether the log belongs to a node of a cluster. */
  @Internal
  public boolean isReplica() {
    return replication.isReplica();
  }

  /** Its role and the changes that only a replica has. Requires {@link #isReplica}. */
  @Internal
  public LogReplica replica() {
    if (replication instanceof LogReplica replica) {
      return replica;
    }
    throw new IllegalStateException(topicPartition() + " is not a replica");
  }

  /**
   * Whether records that were appended in a leader epoch are committed. The high watermark alone
   * does not show that: a later leader may have put other records at their offsets.
   *
   * @param endOffset the offset after the last of them
   */
  @Internal
  public CommitStatus commitStatus(int leaderEpoch, long endOffset) {
    long highWatermark = view().highWatermark();
    if (!(replication instanceof LogReplica replica)) {
      return highWatermark >= endOffset ? CommitStatus.COMMITTED : CommitStatus.PENDING;
    }
    CommitStatus status = replica.role().commitStatus(leaderEpoch, endOffset, highWatermark);
    return status == CommitStatus.PENDING && isClosed() ? CommitStatus.FENCED : status;
  }

  /** How far this log counts as a copy: its end offset, or what it has synced if it must sync. */
  @Internal
  public long durableEnd() {
    return state.durableEnd();
  }

  /** Whether the log has records that count only after a sync. */
  @Internal
  public boolean awaitsSync() {
    long end = view().end(); // Read first, or a later append would count as unsynced.
    return durableEnd() < end;
  }

  void syncSoon() {
    if (!isClosed() && awaitsSync()) {
      syncs.flushSoon();
    }
  }

  /** Whether fetched batches need no roll and leave no gap, and the lock is free. */
  boolean canAppendAtOnce(List<RecordBatch> batches) throws IOException {
    if (!state.lockAppends(false)) {
      return false;
    }
    try {
      requireOpen();
      long next = view().end();
      int bytes = 0;
      for (int i = 0; i < batches.size(); i++) {
        RecordBatch batch = batches.get(i);
        if (batch.baseOffset() != next
            || !rollRule.allowsFetched(view().active(), batch, settings(), bytes, i)) {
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

  /** Appends the batches from an index on that share one write, and returns the next index. */
  int appendFetched(Kind role, int leaderEpoch, List<RecordBatch> batches, int first)
      throws IOException {
    RecordBatch head = batches.get(first);
    if (view().segmentCount() == 1 && isRollDueFor(head)) {
      saveEpochsForFirstRoll(); // Outside the lock, which a change of role needs.
    }
    lock.lock();
    try {
      requireOpen();
      replication.requireRole(role, leaderEpoch);
      if (rollRule.isDueForFetched(view(), head, settings())) {
        roll();
      }
      Segment active = view().active();
      int end = first;
      int bytes = 0;
      boolean hasGap = false;
      long next = view().end();
      do {
        RecordBatch batch = batches.get(end++);
        hasGap |= batch.baseOffset() > next;
        next = batch.nextOffset();
        bytes += batch.sizeBytes();
      } while (end < batches.size()
          && rollRule.allowsFetched(active, batches.get(end), settings(), bytes, end - first));
      if (hasGap) {
        replication.allowGaps();
      }
      if (!topicPartition().topic().startsWith("__")) { // Coordinators may use the reserve.
        host.takeRoom(view().directory(), bytes);
      }
      writeFetched(active, batches.subList(first, end));
      return end;
    } finally {
      lock.unlock();
    }
  }

  private boolean isRollDueFor(RecordBatch fetched) throws IOException {
    lock.lock();
    try {
      requireOpen();
      return !rollRule.allowsFetched(view().active(), fetched, settings(), 0, 0);
    } finally {
      lock.unlock();
    }
  }

  private void writeFetched(Segment active, List<RecordBatch> run) throws IOException {
    cached.appending(view().end(), around.clock().millis());
    try {
      active.writeAhead(FetchedBatches.bytes(run.get(0), run.get(run.size() - 1)));
      for (RecordBatch batch : run) {
        active.note(batch);
        publishBatch(batch, null);
      }
    } catch (IOException | RuntimeException e) {
      dropUnpublished(active, e);
      throw e;
    }
  }

  /** Starts a segment after a gap. Call it {@link #exclusively}. */
  void continueAt(long offset) throws IOException {
    view().active().seal();
    producers.takeSnapshot(offset);
    LogView next = view().withActive(state.createSegment(offset));
    state.publish(next.withEnd(offset, 0, next.highWatermark(), next.stable()));
    state.sync();
    callbacks.saveRecoveryPoint(); // Otherwise recovery takes the gap for a lost write.
  }

  // ---- Tiered storage and lost ranges

  /** What a remote store needs of this log. */
  @Internal
  public LogTier tier() {
    return tier;
  }

  /** See {@link LogTier#hold}. */
  @Internal
  public boolean isHeld() {
    return tier.isHeld() || healing.awaitsEnd();
  }

  /**
   * The missing and the known corrupt ranges that no read passes, by ascending offset. Does not
   * read the disk.
   */
  @Internal
  public List<OffsetRange> lostRanges() {
    return lost.all(view());
  }

  @Internal
  public LogLosses losses() {
    return losses;
  }

  @Internal
  public LogHealing healing() {
    return healing;
  }

  /** Whether some of the lost ranges are missing, as opposed to corrupt. */
  @Internal
  public boolean hasMissingOffsets() {
    LogView now = view();
    return healing.hasMissingIn(new OffsetRange(now.localStart(), now.end()));
  }

  /** Whether compaction must wait: a lost marker may make a committed transaction look aborted. */
  @Internal
  public boolean awaitsRestore() {
    return hasMissingOffsets() || !healing.awaited().isEmpty();
  }

  /** Whether an offset is missing or known to be corrupt. */
  @Internal
  public boolean isLost(long offset) {
    List<OffsetRange> one = List.of(new OffsetRange(offset, offset + 1));
    return isMissing(offset)
        || healing.isLost(offset)
        || !losses.skipped().intersect(one).isEmpty();
  }

  /** Whether an offset is in a missing range. */
  @Internal
  public boolean isMissing(long offset) {
    return offset >= view().localStart()
        && healing.hasMissingIn(new OffsetRange(offset, offset + 1));
  }

  /** A copy of the producer state at the start of a segment. */
  LogProducers producersBefore(LogView at, int index) throws IOException {
    try {
      return producers.before(at.segment(index).baseOffset(), at.segmentList().subList(0, index));
    } catch (IOException e) {
      throw at.hasRetiredSegment() ? SegmentPatch.changed(this) : e;
    }
  }

  /** How often lost offsets were restored or given up. */
  long restores() {
    return healing.restores();
  }

  // ---- Flush

  /** Flushes the log, and runs other work that syncs, for callers that must not wait. */
  @Internal
  public LogSyncs syncs() {
    return syncs;
  }

  /** Whether most appends are synced, so that a flush has little to write. */
  boolean syncsFrequently() {
    return settings().durability() == Durability.FSYNC || hasOwnDecisions();
  }

  /** Whether flush.messages or flush.ms require a flush. */
  @Internal
  public boolean isFlushDue() {
    return flusher.isDue(view(), settings());
  }

  /** Makes all appends so far durable and advances the recovery point. Does not block appends. */
  public void flush() throws IOException {
    state.flush();
  }

  /** Flushes if flush.messages or flush.ms require it. */
  public void flushIfDue() throws IOException {
    state.flushIfDue();
  }

  /** Why the last flush failed, if acknowledgements wait for its retry. */
  @Internal
  public Optional<IOException> blockingFlushFailure() {
    return awaitsSync() ? state.flushFailure() : Optional.empty();
  }

  /** Flushes, and on a single node advances the high watermark. The caller notifies. */
  @Internal
  public void syncAndCommit() throws IOException {
    state.syncAndCommit();
  }

  // ---- Close

  /**
   * Closes the log cleanly: everything is durable, with complete indexes and a producer snapshot at
   * the end offset. Has no effect if the log was already closed or abandoned.
   *
   * @throws IOException if the disk fails now or has failed before
   */
  public void close() throws IOException {
    state.close();
  }

  /** Takes the log offline without flushing it. */
  public void abandon() throws IOException {
    state.abandon(new LogClosedException(topicPartition() + " is offline", null));
  }

  // ---- For the classes that work on a whole log

  LogState state() {
    return state;
  }

  LogTruncation truncation() {
    return truncation;
  }

  AbortedTransactions aborts() {
    return aborts;
  }

  AbortedCheck abortedCheck() {
    return abortedCheck;
  }

  LogSurroundings surroundings() {
    return around;
  }

  @Override
  public String toString() {
    return topicPartition() + " (" + view() + ")";
  }
}
