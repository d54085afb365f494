package io.tidelog.storage.log;

import io.tidelog.disk.DiskFullException;
import io.tidelog.disk.NonBlocking;
import io.tidelog.disk.WouldBlockException;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.append.Appended;
import io.tidelog.storage.append.Appender;
import io.tidelog.storage.append.Offer;
import io.tidelog.storage.append.Validations;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.epoch.EpochEnd;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.limit.Limit;
import io.tidelog.storage.log.Replication.Kind;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.producer.ProducerStateException;
import io.tidelog.storage.producer.TransactionGuard;
import io.tidelog.storage.view.CachedData;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.OffsetAtTime;
import io.tidelog.storage.view.OffsetOutOfRangeException;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.storage.view.SegmentInfo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The log of one partition: an ordered sequence of record batches, stored in segments. Thread-safe.
 * There is one writer at a time; readers take no lock and work on one immutable {@link LogView}.
 *
 * <p>This class has the main operations: append, read, roll, flush and truncate. It connects the
 * parts of a log, and runs its reads. {@code LogState} has the locks and publishes each view, and
 * {@link LogAppender} appends and rolls. The description of the package follows an append, a read
 * and a roll through the three.
 *
 * <p>The packages above take part through {@link Replication} and {@link Healing}, and change the
 * log through its {@link LogHandle}.
 */
public final class PartitionLog implements Appender {
  private static final long NEXT_VIEW_POLL_NS = 200_000;

  private final Identity identity;
  private final LogState state;
  private final Healing healing;
  private final CachedData cached;
  private final LogTransactions transactions;
  private final LogReader reader;
  private final Admission admission;
  private final LogAppender appender;
  private final LogStart start;
  private final LogTruncation truncation;
  private final TimeSearch.Memory scannedTimes = new TimeSearch.Memory();

  /**
   * Identifies a log.
   *
   * @param topicPartition its name
   * @param topicId the id of its topic
   * @param directory its directory when it was opened
   */
  public record Identity(TopicPartition topicPartition, TopicId topicId, Path directory) {}

  /**
   * @param newReplication gets a log that it cannot use until this constructor returns
   * @param newHealing gets a log that has only its state so far
   */
  public PartitionLog(
      Identity identity,
      LogSurroundings around,
      LogSettings settings,
      LogContents contents,
      Function<PartitionLog, Replication> newReplication,
      Function<PartitionLog, Healing> newHealing) {
    LogCallbacks callbacks = new LogCallbacks(this, around.host(), new ListenerSet<>());
    this.identity = identity;
    Replication replication = newReplication.apply(this);
    LogSyncs syncs = new LogSyncs(this, around.host());
    this.state =
        new LogState(topicPartition(), around, callbacks, syncs, replication, settings, contents);
    this.healing = newHealing.apply(this);
    this.cached = new CachedData(around.clock());
    this.transactions = new LogTransactions(this);
    this.reader = new LogReader(topicPartition().toString(), transactions.aborts());
    this.admission = new Admission(state, healing);
    this.appender = new LogAppender(state, admission, cached);
    this.start = new LogStart(state, appender, healing);
    this.truncation = new LogTruncation(state, appender, start, transactions, healing);
    replication.checkEpochsIn(view());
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
    if (state.host().hasCopy(topicPartition(), next)) {
      state.lost.expectCopy();
    }
    if (state.replication.isReplica() && state.replication.kind() == Kind.LEADER) {
      state.syncs.flushSoonIfAwaited();
    }
  }

  /** The offset below which everything is durable. */
  public long recoveryPoint() {
    return state.flusher.recoveryPoint();
  }

  /** Read-only descriptions of the segments, by ascending base offset. The last one is active. */
  public List<SegmentInfo> segmentInfos() {
    return view().segmentInfos();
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
  public void requireOpen() {
    state.requireOpen();
  }

  /** Calls the listeners, for a change outside the log. */
  public void notifyListeners() {
    state.notifyListeners();
  }

  /** Makes each {@code LogSelection} test this log, after a change that the log does not see. */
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
   * @param guard from {@link LogTransactions#guardTransaction}, once the transaction coordinator
   *     has confirmed that this partition is part of the transaction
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
  @Override
  public void tryAppendAll(List<Offer> offers) {
    appender.appendOffers(false, offers.toArray(Offer[]::new));
  }

  /** Whether it rejects clients, because a remote store or a backup may have later records. */
  public boolean isHeld() {
    return admission.isHeld();
  }

  /** Counts the log's segments against a shared limit until it is closed; null ends that. */
  public void limitSegments(Limit limit) {
    state.limitSegments(limit);
  }

  /** Rolls unless the active segment is empty. */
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
   * @throws io.tidelog.storage.scan.CorruptLogException the segment is corrupt at this offset
   */
  public LogSlice read(long offset, int maxBytes, ReadUpTo upTo) throws IOException {
    return query(now -> read(now, new LogReader.Request(offset, maxBytes, upTo, null)));
  }

  private LogSlice read(LogView now, LogReader.Request request) throws IOException {
    return healing.read(reader, now, request);
  }

  /** Like {@link #read}, and checks each batch again that is not known to be in the page cache. */
  public LogSlice readChecked(long offset, int maxBytes, ReadUpTo upTo) throws IOException {
    return query(
        now -> read(now, new LogReader.Request(offset, maxBytes, upTo, null).trusting(cached)));
  }

  /**
   * Like {@link #read}, for data that is known to be in the page cache.
   *
   * @throws WouldBlockException the read, or sending its result, could wait for the disk
   */
  public LogSlice tryRead(long offset, int maxBytes, ReadUpTo upTo) throws IOException {
    if (appender.hasBlockedWrite() && offset < view().end()) {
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
  public int load(LogSlice slice, long offset, int maxAheadBytes) {
    return slice.sizeBytes() == 0 ? 0 : cached.load(view(), slice, offset, maxAheadBytes);
  }

  /** Whether a sequential reader with this slice will soon reach cold data. It never waits. */
  public boolean needsReadAhead(LogSlice slice, long offset, int maxAheadBytes) {
    return slice.segment() != null && cached.needsReadAhead(view(), slice, offset, maxAheadBytes);
  }

  /** Loads the data after a slice for a sequential reader, which does not wait for it. */
  public void readAhead(LogSlice slice, long offset, int maxAheadBytes, BooleanSupplier mustStop) {
    if (slice.segment() != null) {
      cached.readAhead(view(), slice, offset, maxAheadBytes, mustStop);
    }
  }

  /**
   * The lowest readable offset below the bound whose timestamp is at or after the target. If no
   * record lies between a lost range and that offset, or the bound, the wanted record may be lost.
   * The result is then the start of that range, where a read stops.
   */
  public OffsetAtTime offsetAtTime(long timestampMs, ReadUpTo upTo) throws IOException {
    long bound = view().bound(upTo);
    OffsetAtTime found = firstAtTime(timestampMs, 0, upTo);
    long limit = found.offset() < 0 ? bound : found.offset();
    OffsetRange lost = healing.lastLostBelow(limit);
    if (lost == null) {
      return found;
    }
    long next = firstAtTime(0, lost.end(), upTo).offset();
    return next >= 0 && next < limit
        ? found
        : new OffsetAtTime(
            lost.start(), Math.max(timestampMs, found.timestampMs()), epochAt(lost.start()));
  }

  private OffsetAtTime firstAtTime(long timestampMs, long from, ReadUpTo upTo) throws IOException {
    Validations validations = state.environment.validations();
    return query(now ->
        TimeSearch.in(now, validations, search -> search.atOrAfter(timestampMs, from, upTo)));
  }

  /** The first record that has the largest timestamp. */
  public OffsetAtTime offsetOfMaxTimestamp() throws IOException {
    Validations validations = state.environment.validations();
    return query(now -> TimeSearch.in(now, validations, search -> search.latest(scannedTimes)));
  }

  /** A query on one view; returns null if one of the view's segments was retired meanwhile. */
  @FunctionalInterface
  interface Query<T> {
    T on(LogView view) throws IOException;
  }

  <T> T query(Query<T> query) throws IOException {
    while (true) {
      T result;
      try {
        result = query.on(state.openView());
      } catch (NoSuchFileException e) {
        healing.fileIsMissing();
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

  // ---- Log start offset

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
      transactions.doubtTransactions();
    });
  }

  // ---- Replica

  /** Whether the log belongs to a node of a cluster. */
  public boolean isReplica() {
    return state.replication.isReplica();
  }

  /**
   * Whether records that were appended in a leader epoch are committed. The high watermark alone
   * does not show that: a later leader may have put other records at their offsets.
   *
   * @param endOffset the offset after the last of them
   */
  public CommitStatus commitStatus(int leaderEpoch, long endOffset) {
    return state.replication.commitStatus(leaderEpoch, endOffset, view().highWatermark());
  }

  // ---- Flush

  /** Makes all appends so far durable and advances the recovery point. Does not block appends. */
  public void flush() throws IOException {
    state.flush();
  }

  /** Flushes if flush.messages or flush.ms require it. */
  public void flushIfDue() throws IOException {
    state.flushIfDue();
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

  /** Like {@link #abandon()}, and every later call gets the reason. */
  public void abandon(IOException why) throws IOException {
    state.abandon(new LogClosedException(why.getMessage(), why));
  }

  /**
   * Abandons a log that leaves this node, and frees its producers. No limit counts them any more,
   * and requests, sessions and periodic tasks may refer to the log for some minutes.
   */
  public void discard() throws IOException {
    abandon();
    state.betweenAppends(state.producers::discard);
  }

  // ---- The parts, each with the other operations of its job

  public LogAppender appender() {
    return appender;
  }

  /** Flushes the log, and runs other work that syncs, for callers that must not wait. */
  public LogSyncs syncs() {
    return state.syncs;
  }

  public LogTransactions transactions() {
    return transactions;
  }

  public LogStart logStart() {
    return start;
  }

  public LogTruncation truncation() {
    return truncation;
  }

  public Healing healing() {
    return healing;
  }

  public LogHandle handle() {
    return state;
  }

  LogState state() {
    return state;
  }

  @Override
  public String toString() {
    return topicPartition() + " (" + view() + ")";
  }
}
