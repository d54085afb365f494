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
import io.tidelog.record.RecordBatch;
import io.tidelog.segment.AbortedTransaction;
import io.tidelog.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;

/**
 * The log of one partition: an ordered sequence of record batches, stored in segments. Thread-safe.
 * There is one writer at a time; readers take no lock and work on one immutable {@link LogView}.
 *
 * <p>This class connects the parts of a log, documents their operations, and runs its reads. {@code
 * LogState} has the locks and publishes each view, and {@code LogAppender} appends and rolls. The
 * description of the package follows an append, a read and a roll through the three.
 *
 * <p>In a cluster the log is a replica, and {@link LogReplica} says who may change it.
 */
public final class PartitionLog implements Appender {
  private static final long NEXT_VIEW_POLL_NS = 200_000;

  private final Identity identity;
  private final LogState state;
  private final LogHealing healing;
  private final LogLosses losses;
  private final DeletedSegments deletedSegments;
  private final LogTier tier;
  private final CachedData cached;
  private final AbortedCheck abortedCheck;
  private final AbortedTransactions aborts;
  private final LogReader reader;
  private final Admission admission;
  private final LogAppender appender;
  private final LogStart start;
  private final LogTruncation truncation;
  private final TimeSearch.Memory scannedTimes = new TimeSearch.Memory();

  /** The end at startup, or of the tail that this replica has copied after its election. */
  private volatile long inheritedEnd;

  private volatile boolean hasInheritedTail;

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
    LogHost host = around.host();
    LogCallbacks callbacks = new LogCallbacks(this, host, new ListenerSet<>());
    this.identity = identity;
    this.inheritedEnd = contents.end();
    Replication replication =
        host.replicaHost()
            .<Replication>map(replicaHost -> new LogReplica(this, around.clock(), replicaHost))
            .orElseGet(Replication.SingleCopy::new);
    LogSyncs syncs = new LogSyncs(this, host);
    this.state =
        new LogState(topicPartition(), around, callbacks, syncs, replication, settings, contents);
    this.healing = new LogHealing(this, contents.lost());
    this.losses = new LogLosses(this, contents.lost());
    this.deletedSegments = new DeletedSegments(this);
    this.tier = new LogTier(this);
    this.cached = new CachedData(around.clock());
    this.abortedCheck = new AbortedCheck(this, contents.producers(), host::repaired);
    this.aborts = new AbortedTransactions(abortedCheck, view());
    this.reader = new LogReader(topicPartition().toString(), aborts);
    this.admission = new Admission(state, healing, this::isHeld);
    this.appender = new LogAppender(state, admission, cached);
    this.start = new LogStart(state, appender, healing, losses);
    this.truncation =
        new LogTruncation(state, appender, start, aborts, healing, this::doubtTransactions);
    replication.checkEpochsIn(view());
    healing.awaitEnd();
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

  @Internal
  public DeletedSegments deletedSegments() {
    return deletedSegments;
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
    if (state.host().hasCopy(topicPartition(), next)) {
      state.lost.expectCopy();
    }
    if (state.replication.isReplica() && state.replication.kind() == Kind.LEADER) {
      syncSoon();
    }
  }

  /** The offset below which everything is durable. */
  public long recoveryPoint() {
    return state.flusher.recoveryPoint();
  }

  /** The offset below which the records are durable, even if their indexes are not. */
  @Internal
  public long syncedEnd() {
    return state.flusher.syncedEnd();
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
    state.callbacks.listeners().add(listener);
    state.syncs.listened();
  }

  /** Removes the listener, if present. A change in progress may still notify it. */
  public void removeListener(LogListener listener) {
    state.callbacks.listeners().remove(listener);
  }

  /** Where a leader epoch ends in this log. */
  public EpochEnd endOfEpoch(int leaderEpoch) {
    return state.epochs.endOf(leaderEpoch, view().end());
  }

  /**
   * For a log without a replica's roles: once it has a batch of this leader epoch, it rejects the
   * appends that began in an earlier one.
   */
  @Internal
  public void fenceEpochsBelow(int leaderEpoch) {
    admission.fenceEpochsBelow(leaderEpoch);
  }

  /** The largest leader epoch in this log, or -1. */
  public int latestEpoch() {
    return state.epochs.latest();
  }

  /** The leader epoch of the record at this offset, or -1. */
  public int epochAt(long offset) {
    return state.epochs.at(offset);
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

  /** Makes each {@link LogSelection} test this log, after a change that the log does not see. */
  @Internal
  public void markChanged() {
    state.marker.conditionChanged();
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
    appender.appendOffers(true, offer);
    return offer.outcome();
  }

  /**
   * Appends a batch that this process has built, without validating it. It may be larger than a
   * segment. With fsync durability, the caller requests the flush from {@link #syncs}.
   */
  @Internal
  public Appended appendOwn(RecordBatch batch, int leaderEpoch) throws IOException {
    return appender.appendOwn(batch, leaderEpoch);
  }

  /**
   * Appends the marker that ends a producer's transaction, even if none is open.
   *
   * @throws ProducerStateException a newer producer or coordinator epoch has fenced the marker;
   *     nothing was written
   */
  public Appended appendMarker(EndTransactionMarker marker, int leaderEpoch) throws IOException {
    Offer offer = new Offer(marker, leaderEpoch);
    appender.appendOffers(true, offer);
    return offer.outcome();
  }

  /**
   * Appends clients' batches with the same result as one {@link #append} each, but with as few
   * writes as possible, since large writes cost the kernel less per byte. Each offer gets its own
   * outcome; offers that share a failed write are rejected together.
   */
  @Override
  public void appendAll(List<Offer> offers) {
    appender.appendOffers(true, offers.toArray(Offer[]::new));
  }

  /**
   * Like {@link #appendAll}, but never waits for the disk or long for the lock. It {@linkplain
   * Offer#isDeferred defers} the first offer that would have to, and all later ones.
   */
  @Internal
  @Override
  public void tryAppendAll(List<Offer> offers) {
    appender.appendOffers(false, offers.toArray(Offer[]::new));
  }

  /**
   * Whether an uncompressed batch of up to this size, with the current time, needs no roll, flush,
   * recompression or index file, and the lock is free. Only a log's single writer can rely on that.
   */
  @Internal
  public boolean canAppendAtOnce(int maxBytes) {
    return appender.canAppendAtOnce(maxBytes);
  }

  /**
   * Reports that an append is blocked. Until the result is run, {@link #tryAppendAll} writes to no
   * log of this data directory.
   */
  @Internal
  public Runnable markBlocked() {
    return state.host().markBlocked(state.directory());
  }

  /** Whether it is being written while its data directory is marked as blocked. */
  @Internal
  public boolean hasBlockedWrite() {
    return appender.hasBlockedWrite();
  }

  /** Records the segments of a log that may have gaps. They must all be durable. */
  @Internal
  public void listSegments() throws IOException {
    state.lost.hasSegments(view());
  }

  /** Rolls unless the active segment is empty. */
  @Internal
  public void rollIfNotEmpty() throws IOException {
    appender.rollIfNotEmpty();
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
    return healing.read(reader, now, request);
  }

  /** Like {@link #read}, and checks each batch again that is not known to be in the page cache. */
  @Internal
  public LogSlice readChecked(long offset, int maxBytes, ReadUpTo upTo) throws IOException {
    return query(
        now -> read(now, new LogReader.Request(offset, maxBytes, upTo, null).trusting(cached)));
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
   * Frees the space that the file system has preallocated for the segments. It does not wait for
   * another thread, so the caller may hold the lock of any log.
   *
   * @return false if another thread has the log; try again
   */
  @Internal
  public boolean tryReleasePreallocated() {
    return appender.tryReleasePreallocated();
  }

  /** Whether a segment has grown since {@link #tryReleasePreallocated}. */
  @Internal
  public boolean mayHavePreallocated() {
    return appender.mayHavePreallocated();
  }

  /**
   * Like {@link #read}, for data that is known to be in the page cache.
   *
   * @throws WouldBlockException the read, or sending its result, could wait for the disk
   */
  @Internal
  public LogSlice tryRead(long offset, int maxBytes, ReadUpTo upTo) throws IOException {
    if (hasBlockedWrite() && offset < view().end()) {
      throw new WouldBlockException(); // On XFS, a read waits for the writes of its file.
    }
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
    Validations validations = state.environment.validations();
    return healing.notPastLost(
        query(
            now -> TimeSearch.in(now, validations, search -> search.atOrAfter(timestampMs, upTo))));
  }

  /** The first record that has the largest timestamp. */
  public OffsetAtTime offsetOfMaxTimestamp() throws IOException {
    Validations validations = state.environment.validations();
    return query(now -> TimeSearch.in(now, validations, search -> search.latest(scannedTimes)));
  }

  /** A query on one view; returns null if one of the view's segments was retired meanwhile. */
  @FunctionalInterface
  private interface Query<T> {
    T on(LogView view) throws IOException;
  }

  private <T> T query(Query<T> query) throws IOException {
    while (true) {
      T result;
      try {
        result = query.on(state.openView());
      } catch (NoSuchFileException e) {
        deletedSegments.replaceSoon();
        throw e;
      }
      if (result != null) {
        return result;
      }
      NonBlocking.check(); // The next view may come only after an fsync.
      if (view().hasRetiredSegment()) {
        LockSupport.parkNanos(NEXT_VIEW_POLL_NS);
      }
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
    return state.withProducers(states -> states.guard(batch, state.nowMs()));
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
      return state.producers.states().guard(batch, client, state.nowMs());
    } finally {
      state.appendLock().unlock();
    }
  }

  /** See {@link ProducerStates#claim}. */
  @Internal
  public void claimProducer(long producerId, String client) {
    state.betweenAppends(() -> state.producers.states().claim(producerId, client, state.nowMs()));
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
    Consumer<DoubtedTransaction> resolver = state.host().resolver().orElse(null);
    state.betweenAppends(() -> {
      ProducerStates states = state.producers.states();
      if (resolver != null
          && states.firstOpenTransaction().isPresent()
          && state.replication.kind() == Kind.LEADER) {
        states.noteGap(Long.MAX_VALUE);
        for (ProducerState open : states.inTransaction()) {
          resolver.accept(
              new DoubtedTransaction(
                  this, state.lost, states.active(open.producerId()).orElseThrow()));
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
    state.betweenAppends(() -> {
      appender.syncDecisions(declared);
      if (hasOwnDecisions() || hasMarkers()) {
        // The last run may have been killed before its sync.
        state.flusher.decided(view().end());
      }
    });
  }

  /** Whether the topic's owner has declared decisions. */
  private boolean hasOwnDecisions() {
    return appender.decisions().orElse(Decisions.ABORT_MARKERS) != Decisions.ABORT_MARKERS;
  }

  /** This elected replica now ends where another one did after a crash. */
  void inheritTail() {
    inheritedEnd = view().end();
    hasInheritedTail = true;
  }

  /** Whether the log continues after a crash of brokers that synced their decisions. */
  boolean followsSyncedCrash() {
    return state.host().hadSyncedDecisions(directory())
        || (hasInheritedTail && appender.decisions().isPresent());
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
    long nowMs = state.nowMs();
    if (state.host().clockCheck().confirms(nowMs)) {
      long cutoffMs = settings().producerCutoffMs(nowMs);
      state.betweenAppends(() -> state.producers.states().removeExpired(cutoffMs));
    }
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
    return abortedBetween(from, upTo, bytes -> {});
  }

  /** The same, and reports about the bytes that it reads from segments. */
  List<AbortedTransaction> abortedBetween(long from, long upTo, LongConsumer scanned)
      throws IOException {
    return query(now -> aborts.between(now, Math.max(from, now.start()), upTo, scanned));
  }

  /** All that overlap a range, also if the log lacks their records. It may read the whole log. */
  List<AbortedTransaction> abortedByScanning(long from, long upTo) throws IOException {
    return query(now -> aborts.betweenByScanning(now, Math.max(from, now.localStart()), upTo));
  }

  /** The last batch of each known producer, by producer id. */
  Map<Long, LastBatch> lastBatches() {
    return state.withProducers(states ->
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
    state.exclusivelyAndNotify(() -> {
      truncation.truncate(offset);
      doubtTransactions();
    });
  }

  // ---- Replica

  /** Whether the log belongs to a node of a cluster. */
  @Internal
  public boolean isReplica() {
    return state.replication.isReplica();
  }

  /** Its role and the changes that only a replica has. Requires {@link #isReplica}. */
  @Internal
  public LogReplica replica() {
    if (state.replication instanceof LogReplica replica) {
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
    if (!(state.replication instanceof LogReplica replica)) {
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
      state.syncs.flushSoon();
    }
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
    return healing.ranges();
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
    return healing.hasMissingOffsets();
  }

  /** Whether compaction must wait: a lost marker may make a committed transaction look aborted. */
  @Internal
  public boolean awaitsRestore() {
    return healing.awaitsRestore();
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
      return state.producers.before(
          at.segment(index).baseOffset(), at.segmentList().subList(0, index));
    } catch (IOException e) {
      throw at.hasRetiredSegment() ? SegmentPatch.changed(this) : e;
    }
  }

  // ---- Flush

  /** Flushes the log, and runs other work that syncs, for callers that must not wait. */
  @Internal
  public LogSyncs syncs() {
    return state.syncs;
  }

  /** Whether most appends are synced, so that a flush has little to write. */
  boolean syncsFrequently() {
    return settings().durability() == Durability.FSYNC || hasOwnDecisions();
  }

  /** Whether flush.messages or flush.ms require a flush. */
  @Internal
  public boolean isFlushDue() {
    return state.flusher.isDue(view(), settings());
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

  /**
   * Abandons a log that leaves this node, and frees its producers. No limit counts them any more,
   * and requests, sessions and periodic tasks may refer to the log for some minutes.
   */
  @Internal
  public void discard() throws IOException {
    abandon();
    state.betweenAppends(state.producers::discard);
  }

  // ---- For the classes that work on a whole log

  LogState state() {
    return state;
  }

  LogAppender appender() {
    return appender;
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
    return state.environment;
  }

  @Override
  public String toString() {
    return topicPartition() + " (" + view() + ")";
  }
}
