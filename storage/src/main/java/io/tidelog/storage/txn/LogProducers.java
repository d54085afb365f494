package io.tidelog.storage.txn;

import io.tidelog.disk.NonBlocking;
import io.tidelog.record.Origin;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.producer.CorruptSnapshotException;
import io.tidelog.storage.producer.ProducerSnapshots;
import io.tidelog.storage.producer.ProducerState;
import io.tidelog.storage.producer.ProducerStates;
import io.tidelog.storage.producer.Restored;
import io.tidelog.storage.producer.TransactionGuard;
import io.tidelog.storage.producer.WrittenBatch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.segment.Extent;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.segment.TxnIndex;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;

/**
 * The producer state of one log, its snapshots, and its recovery from a snapshot and later batches.
 * Guarded by the log's lock, except for {@link #syncSnapshots} and {@link #before}.
 */
public final class LogProducers {
  private static final int MAX_NOT_FOUND = 64;

  private final TopicPartition partition;
  private final ProducerStates states;
  private volatile ProducerSnapshots snapshots;
  private volatile long syncedTo;
  private TransactionReplay transactions;
  private long recoveryCutoffMs = Long.MIN_VALUE;
  private volatile boolean isTiered;

  /** How often the state was loaded, or batches were restored. */
  private long reloads;

  /** The retries that were searched for in vain since. Their producers repeat them for minutes. */
  private final Set<Retry> notFound = new HashSet<>();

  private record Retry(long producerId, short epoch, int first, int last, long baseTimestampMs) {
    Retry(RecordBatch batch) {
      this(
          batch.producerId(),
          batch.producerEpoch(),
          batch.baseSequence(),
          batch.lastSequence(),
          batch.baseTimestamp());
    }
  }

  /** Starts empty; {@link #restore} loads the state. */
  public LogProducers(TopicPartition partition, ProducerSnapshots snapshots) {
    this.partition = partition;
    this.states = new ProducerStates(partition);
    this.snapshots = snapshots;
    this.transactions = new TransactionReplay(states, 0, 0);
  }

  /** Sets whether records before the first segment may still be read, from a remote store. */
  public void setTiered(boolean tiered) {
    isTiered = tiered;
  }

  /**
   * Lets the replays of a recovery drop the producers last seen at or before this time, until
   * {@link #restore} has run.
   */
  public void beginRecovery(long cutoffMs) {
    recoveryCutoffMs = cutoffMs;
  }

  /**
   * Rebuilds the state at the log end from the newest valid snapshot and the batches after it.
   *
   * @param segments by ascending base offset
   * @param log the start and end offsets
   * @param cutoffMs producers last seen at or before this time are dropped
   * @param repairs notified of corrupt snapshots, which are deleted
   */
  public void restore(
      List<Segment> segments, OffsetRange log, long cutoffMs, Consumer<String> repairs)
      throws IOException {
    restore(segments, log, cutoffMs, repairs, from -> replay(segments, from, log.end(), false));
  }

  /** Like {@link #restore}, but reads no batch if recovery has replayed the right ones. */
  public void restoreAfter(
      RecoveryReplay recovery,
      List<Segment> segments,
      OffsetRange log,
      long cutoffMs,
      Consumer<String> repairs)
      throws IOException {
    restore(
        segments,
        log,
        cutoffMs,
        repairs,
        from -> {
          Optional<ProducerStates> replayed = recovery.statesBetween(from, log.end());
          replayed.ifPresent(states::takeOver);
          replay(segments, replayed.isPresent() ? log.end() : from, log.end(), false);
        });
  }

  /** Like {@link #restore}, after a truncation. It reads only the headers of large batches. */
  public void restoreFromHeaders(
      List<Segment> segments, OffsetRange log, long cutoffMs, Consumer<String> repairs)
      throws IOException {
    restore(segments, log, cutoffMs, repairs, from -> replay(segments, from, log.end(), true));
  }

  /** Brings the state from that of a snapshot to the log end. */
  @FunctionalInterface
  private interface CatchUp {
    void from(long snapshotOffset) throws IOException;
  }

  private void restore(
      List<Segment> segments,
      OffsetRange log,
      long cutoffMs,
      Consumer<String> repairs,
      CatchUp catchUp)
      throws IOException {
    Set<Long> segmentStarts = new HashSet<>();
    for (Segment segment : segments) {
      segmentStarts.add(segment.baseOffset());
    }
    snapshots.deleteStrays(segmentStarts);
    states.setReloading(true);
    try {
      Restored restored = snapshots.restore(states, log, cutoffMs);
      tell(restored.dropped(), repairs);
      states.expireDuringReplay(cutoffMs);
      // Without a snapshot a transaction that began below the log start offset may still be open.
      catchUp.from(knowsBefore(restored.replayFrom()) ? restored.replayFrom() : 0);
    } finally {
      states.setReloading(false);
    }
    states.expireDuringReplay(Long.MIN_VALUE);
    recoveryCutoffMs = Long.MIN_VALUE;
    states.removeExpired(cutoffMs);
    syncedTo = log.end();
    reloaded();
    states.noteGap(transactions.gapEnd());
    for (ProducerState producer : states.inTransaction()) {
      if (states.mayHaveEnded(producer)) {
        repairs.accept(
            "%s: the transaction that producer %d began at offset %d is open, and its marker may be among the missing offsets. The producer and read_committed consumers wait until its outcome is known"
                .formatted(
                    partition, producer.producerId(), producer.transactionStart().orElseThrow()));
      }
    }
  }

  private void reloaded() {
    reloads++;
    notFound.clear();
  }

  /** Whether a batch is an earlier one of its producer that the cache lacks. */
  public boolean hasPassed(RecordBatch batch) {
    return states.stateOf(batch.producerId()).hasPassed(batch);
  }

  /** Whether the log has yet to be searched for the first copy of such a batch. */
  public boolean needsRecall(RecordBatch batch) {
    return !notFound.contains(new Retry(batch));
  }

  /**
   * Caches the first copy of a retry, if the log has it. A snapshot has only a producer's last
   * batch, and a new leader can take any number of batches while the old one owes a response.
   *
   * @param held the log's lock, which is released meanwhile
   */
  public void recallByScanning(RecordBatch retry, LogView view, Lock held) throws IOException {
    NonBlocking.check();
    ProducerState state = states.stateOf(retry.producerId());
    long lastOffset = state.lastOffset();
    int lastSequence = state.lastSequence();
    long reloadsBefore = reloads;
    Optional<RecordBatch> copy;
    held.unlock();
    try {
      copy = RetrySearch.firstCopy(view, retry, lastOffset, lastSequence);
    } catch (IOException e) {
      if (view.hasRetiredSegment()) {
        return; // The caller tries again.
      }
      throw e;
    } finally {
      held.lock();
    }
    if (reloads != reloadsBefore || !hasPassed(retry)) {
      return;
    }
    if (notFound.size() == MAX_NOT_FOUND) {
      notFound.clear();
    }
    copy.ifPresentOrElse(
        states.stateOf(retry.producerId())::recall, () -> notFound.add(new Retry(retry)));
  }

  /**
   * Sets the high watermark for {@link #restore}: a transaction whose marker is above it stays
   * unstable.
   */
  public void commitTo(long highWatermark) {
    states.stableBelow(highWatermark);
  }

  /** Durably forgets all producers, for a log that restarts at another offset. */
  public void clear() throws IOException {
    snapshots.deleteBelow(Long.MAX_VALUE);
    snapshots.restore(states, new OffsetRange(0, 0), Long.MIN_VALUE);
    syncedTo = 0;
  }

  /**
   * Rebuilds the transaction indexes and snapshots from a segment on, after batches were restored
   * in it. It stops at the first snapshot that is right, or at a segment that still lacks offsets.
   *
   * @param restoredTo the offset after the restored batches
   * @param lost the ranges that the log still lacks
   */
  public void rebuildFrom(
      LogView view,
      int first,
      long restoredTo,
      List<OffsetRange> lost,
      long cutoffMs,
      Consumer<String> repairs)
      throws IOException {
    reloaded();
    List<Segment> segments = view.segmentList();
    LogProducers then = before(segments.get(first).baseOffset(), segments.subList(0, first));
    boolean isExact = true;
    for (int i = first; i < segments.size(); i++) {
      Segment segment = segments.get(i);
      long end = view.endOf(i);
      List<OffsetRange> lostHere =
          OffsetRanges.of(lost).intersect(List.of(new OffsetRange(segment.baseOffset(), end)));
      isExact &= lostHere.isEmpty();
      then.transactions.distrustIndex(isExact);
      segment.aborted().replace(sink -> then.replay(segment, end, end, sink));
      segment.aborted().checked();
      if (segment.baseOffset() < view.start()) { // Deleted markers are not restored.
        then.endTransactionsBelow(view.start());
      }
      if (!lostHere.isEmpty()) {
        OffsetRange last = lostHere.get(lostHere.size() - 1);
        if (end >= restoredTo && last.end() > restoredTo) {
          return;
        }
        then.endTransactionsIn(last, end);
      }
      if (i + 1 < segments.size()) {
        then.states.removeExpired(cutoffMs);
        if (snapshots.at(end).filter(then::agreesWith).isPresent()) {
          // The index entry of a restored transaction is in the segment of its marker.
          if (end >= restoredTo && !then.isInTransactionBelow(restoredTo)) {
            return;
          }
          continue;
        }
        snapshots.deleteAt(List.of(end));
        snapshots.write(end, then.states);
        snapshots.sync(end);
      }
    }
    snapshots.deleteAt(snapshots.offsetsAfter(view.active().baseOffset()));
    long synced = syncedTo;
    restore(segments, new OffsetRange(view.localStart(), view.end()), cutoffMs, repairs);
    syncedTo = synced;
  }

  /** Ends the transactions from before a lost range whose producer has none in a later snapshot. */
  private void endTransactionsIn(OffsetRange lost, long snapshotOffset) throws IOException {
    Optional<List<ProducerState>> later = snapshots.at(snapshotOffset);
    for (ProducerState producer : states.inTransaction()) {
      if (producer.transactionStart().orElseThrow() < lost.start()
          && later
              .flatMap(snapshot -> laterState(producer, snapshot))
              .filter(state -> state.transactionStart().isEmpty())
              .isPresent()) {
        states.endWithoutMarker(producer.producerId(), lost.end() - 1);
      }
    }
  }

  /**
   * Whether the state after a lost range may have been built without a producer's last batch.
   *
   * @param isMissing whether this log may never have had the range
   */
  public boolean hasMissed(ProducerState producer, long snapshotOffset, boolean isMissing)
      throws IOException {
    Optional<List<ProducerState>> snapshot = snapshots.at(snapshotOffset);
    return (snapshot.isEmpty() && isMissing)
        || laterState(producer, snapshot.orElseGet(() -> List.copyOf(states.all()))).isEmpty();
  }

  private static Optional<ProducerState> laterState(
      ProducerState producer, List<ProducerState> snapshot) {
    return snapshot.stream()
        .filter(other -> other.producerId() == producer.producerId())
        .filter(other ->
            other.epoch() > producer.epoch() || other.lastOffset() >= producer.lastOffset())
        .findFirst();
  }

  /** Ends the transactions that have no record from an offset on. */
  public void endTransactionsBelow(long offset) {
    for (ProducerState producer : states.inTransaction()) {
      if (producer.lastOffset() < offset) {
        states.endWithoutMarker(producer.producerId(), offset - 1);
      }
    }
  }

  private boolean isInTransactionBelow(long offset) {
    return states.inTransaction().stream()
        .anyMatch(producer -> producer.transactionStart().orElseThrow() < offset);
  }

  /** A snapshot may also have producers that have expired since, but no other open transaction. */
  private boolean agreesWith(List<ProducerState> snapshot) {
    Map<Long, ProducerState> others = new HashMap<>();
    snapshot.forEach(state -> others.put(state.producerId(), state));
    for (ProducerState state : states.all()) {
      ProducerState other = others.remove(state.producerId());
      if (other == null
          || other.epoch() != state.epoch()
          || other.lastOffset() != state.lastOffset()
          || !other.transactionStart().equals(state.transactionStart())) {
        return false;
      }
    }
    return others.values().stream().allMatch(other -> other.transactionStart().isEmpty());
  }

  private static void tell(List<CorruptSnapshotException> removed, Consumer<String> repairs) {
    for (CorruptSnapshotException damage : removed) {
      repairs.accept(
          damage.problem()
              + "; the snapshot was deleted and the producer state was rebuilt from the log");
    }
  }

  /**
   * After a crash, deletes the torn snapshots among those that were not yet durable, even old ones.
   *
   * @param from all snapshots below this offset were durable
   * @param repairs notified of each deleted snapshot
   */
  public void removeTorn(long from, Consumer<String> repairs) throws IOException {
    tell(snapshots.deleteTorn(from), repairs);
  }

  /** Replays the segments from the batch that contains {@code from} up to {@code end}. */
  private void replay(List<Segment> segments, long from, long end, boolean readsOnlyHeaders)
      throws IOException {
    long start = segments.isEmpty() ? end : segments.get(0).baseOffset();
    transactions = new TransactionReplay(states, from, start);
    if (readsOnlyHeaders) {
      transactions.readOnlyHeaders();
    }
    if (isTiered) {
      transactions.indexEveryAbort();
    }
    for (int i = 0; i < segments.size(); i++) {
      Segment segment = segments.get(i);
      long next = i + 1 < segments.size() ? segments.get(i + 1).baseOffset() : end;
      if (next > from) {
        long first = Math.max(from, segment.baseOffset());
        Extent extent = new Extent(segment.sizeBytes(), next);
        transactions.replay(segment, first, extent, LogPart.OPEN, false, snapshots, aborted -> {});
      }
    }
  }

  /**
   * Rebuilds the producer state before an offset, so that later batches can be replayed. Changes no
   * file.
   *
   * @param earlier the segments before the offset
   */
  public LogProducers before(long offset, List<Segment> earlier) throws IOException {
    LogProducers then = new LogProducers(partition, snapshots);
    then.isTiered = isTiered;
    then.states.expireDuringReplay(recoveryCutoffMs);
    long from = snapshots.load(then.states, offset).orElse(0);
    then.replay(earlier, from, offset, /* readsOnlyHeaders= */ false);
    return then;
  }

  /**
   * The state in the newest valid snapshot, as {@link #restore} would load it. Changes no file.
   *
   * @param start the base offset of the first segment
   */
  LogProducers atNewestSnapshot(long start) throws IOException {
    LogProducers then = new LogProducers(partition, snapshots);
    long from = snapshots.load(then.states, Long.MAX_VALUE).orElse(0);
    then.states.removeExpired(recoveryCutoffMs);
    then.states.expireDuringReplay(recoveryCutoffMs);
    then.transactions = new TransactionReplay(then.states, from, start);
    return then;
  }

  TransactionReplay transactions() {
    return transactions;
  }

  /**
   * Replays the next segment and reports the transactions that it aborts.
   *
   * @param endOffset the offset after the segment's last one
   * @param indexedTo the segment's index lists every abort whose marker is below this offset
   */
  public void replay(
      Segment segment, long endOffset, long indexedTo, Consumer<AbortedTransaction> sink)
      throws IOException {
    Extent extent = new Extent(segment.sizeBytes(), endOffset);
    transactions.replay(segment, segment.baseOffset(), extent, indexedTo, true, snapshots, sink);
  }

  /** The same for a part of a segment that may still grow. */
  public void replay(Segment segment, long from, Extent to, Consumer<AbortedTransaction> sink)
      throws IOException {
    transactions.replay(segment, from, to, to.endOffset(), true, snapshots, sink);
  }

  /**
   * The aborts of a segment whose {@code .log} is missing or was truncated: the entries of its
   * index, or, if that is corrupt, every transaction that was open where the segment began.
   *
   * @param end the log end offset, used if no segment follows
   * @param segments the remaining segments, by ascending base offset
   */
  public List<AbortedTransaction> abortsOfLostSegment(
      TxnIndex index, long baseOffset, long end, List<Segment> segments) throws IOException {
    Optional<List<AbortedTransaction>> entries = TransactionReplay.validEntries(index, baseOffset);
    if (entries.isPresent()) {
      return entries.get();
    }
    List<Segment> earlier = below(baseOffset, segments);
    long next = earlier.size() < segments.size() ? segments.get(earlier.size()).baseOffset() : end;
    List<AbortedTransaction> aborts = new ArrayList<>();
    if (next > baseOffset) {
      before(baseOffset, earlier).abortOpen(next, aborts::add);
    }
    return aborts;
  }

  /**
   * Adds the abort that only a corrupt marker's bytes record to the segment's index. Call it before
   * those bytes are removed.
   *
   * @param segments all segments of the log, by ascending base offset
   * @param baseOffset of the segment that has the corrupt range
   */
  public void indexCorruptMarker(List<Segment> segments, long baseOffset, LogPart corrupt)
      throws IOException {
    List<Segment> earlier = below(baseOffset, segments);
    Segment segment = segments.get(earlier.size());
    // With a corrupt index every open transaction counts as aborted anyway.
    if (TransactionReplay.validEntries(segment.aborted(), baseOffset).isPresent()) {
      List<AbortedTransaction> aborts = new ArrayList<>();
      before(baseOffset, earlier).replay(segment, LogPart.OPEN, LogPart.OPEN, aborts::add);
      aborts.removeIf(aborted -> aborted.lastOffset() != corrupt.firstOffset());
      segment.aborted().addAll(aborts);
    }
  }

  private static List<Segment> below(long baseOffset, List<Segment> segments) {
    return segments.stream().filter(segment -> segment.baseOffset() < baseOffset).toList();
  }

  /**
   * Checks whether a batch may be appended. Changes nothing.
   *
   * @param guard required for a batch that begins a transaction
   * @return the original batch if this one is a duplicate
   * @throws io.tidelog.storage.producer.ProducerStateException if the batch is rejected
   */
  public Optional<WrittenBatch> check(
      RecordBatch batch, AppendSource source, TransactionGuard guard, String client) {
    if (!batch.hasProducerId()) {
      return Optional.empty();
    }
    if (batch.isControl()) {
      throw new IllegalArgumentException("Use appendMarker to append a transaction marker");
    }
    return states.check(batch, origin(source), guard, client);
  }

  private static Origin origin(AppendSource source) {
    return switch (source) {
      case CLIENT -> Origin.CLIENT;
      case COORDINATOR -> Origin.BROKER;
    };
  }

  /**
   * Applies a written batch. A control batch must include its records.
   *
   * @return the transaction that the batch aborted, if any
   */
  public Optional<AbortedTransaction> apply(RecordBatch batch) {
    return apply(batch, null);
  }

  /** Like {@link #apply(RecordBatch)}, for a batch of this client. */
  public Optional<AbortedTransaction> apply(RecordBatch batch, String client) {
    if (batch.hasProducerId() && batch.isControl()) {
      return TransactionReplay.apply(states, batch);
    }
    states.apply(batch, client);
    return Optional.empty();
  }

  /**
   * Aborts all open transactions whose markers may be lost; see {@link TransactionReplay}.
   *
   * @param endOffset the offset after the last lost marker
   */
  public void abortOpen(long endOffset, Consumer<AbortedTransaction> sink) throws IOException {
    transactions.abortOpen(endOffset, snapshots, sink);
  }

  /** Whether the full state before an offset is known: it is 0 or has a snapshot. */
  public boolean knowsBefore(long offset) {
    return offset == 0 || snapshots.has(offset);
  }

  /** The state. */
  public ProducerStates states() {
    return states;
  }

  /** Frees the state of a closed log, which takes no more snapshots. */
  public void discard() {
    states.discard();
    transactions = new TransactionReplay(states, 0, 0);
  }

  /** Writes a snapshot of the state before an offset; durable after {@link #syncSnapshots}. */
  public void takeSnapshot(long offset) throws IOException {
    snapshots.write(offset, states);
    syncedTo = Math.min(syncedTo, offset - 1);
  }

  /** Writes a snapshot of the state before an offset, durably. */
  public void writeSnapshot(long offset) throws IOException {
    takeSnapshot(offset);
    syncSnapshots();
  }

  /** Durably stores the snapshot of another replica. */
  public void putSnapshot(long offset, ByteBuffer contents) throws IOException {
    snapshots.put(offset, contents);
  }

  /** Whether the snapshot at an offset exists and is valid. */
  public boolean hasValidSnapshot(long offset) throws IOException {
    return snapshots.at(offset).isPresent();
  }

  /** Syncs the snapshots written since the last call. */
  public void syncSnapshots() throws IOException {
    for (long offset : snapshots.offsetsAfter(syncedTo)) {
      snapshots.sync(offset);
      syncedTo = offset;
    }
  }

  /** Like {@link #syncSnapshots}, for a caller that syncs the directory afterwards. */
  public void syncSnapshotContents() throws IOException {
    for (long offset : snapshots.offsetsAfter(syncedTo)) {
      snapshots.syncContents(offset);
    }
  }

  /** The caller has made all snapshots up to this offset durable. */
  public void snapshotsAreDurable(long offset) {
    syncedTo = offset;
  }

  /** Switches to the snapshots in another directory, which are all durable. */
  public void moveTo(ProducerSnapshots others) {
    snapshots = others;
  }

  /** Deletes the snapshots of segments that compaction merged away. */
  public void dropSnapshotsAt(Collection<Long> offsets) throws IOException {
    snapshots.deleteAt(offsets);
  }

  public void dropSnapshotsBelow(long offset) throws IOException {
    snapshots.deleteBelow(offset);
  }
}
