package io.tidelog.storage.tools.verify;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.producer.ProducerState;
import io.tidelog.storage.producer.ProducerStates;
import io.tidelog.storage.scan.BatchWalk;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.tools.verify.PartitionContext.Compaction;
import io.tidelog.storage.txn.Filler;
import io.tidelog.storage.txn.TransactionReplay;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Replays a log's batch headers in a second pass, and compares the resulting producer state with
 * the producer snapshots and transaction indexes. If batches are missing because of corruption,
 * compaction or an unknown start, it compares only what can still be derived.
 */
final class ProducersCheck {
  private final PartitionContext context;
  private final FindingList findings;
  private final NavigableSet<Long> snapshots;
  private final SnapshotCompare compare;
  private final ProducerStates producers;
  private TransactionReplay replay;
  private boolean isComplete = true;

  /**
   * False if the log start offset is inside the log, so that snapshots cover only later batches, or
   * if records were lost, so that a snapshot knows more than the log.
   */
  private boolean areComparable = true;

  ProducersCheck(PartitionContext context, FindingList findings) {
    this.context = context;
    this.findings = findings;
    this.snapshots = new TreeSet<>(context.files().bases(SegmentFiles.SNAPSHOT));
    this.compare = new SnapshotCompare(context, findings);
    this.producers = new ProducerStates(context.partition());
  }

  /**
   * Runs the comparison.
   *
   * @param segments the log's segments, by ascending base offset
   * @param compaction whether batches may be missing
   * @param end the offset after the last batch; {@code Long.MAX_VALUE} if unknown
   */
  void check(List<SegmentFacts> segments, Compaction compaction, long end) throws IOException {
    boolean hasProducers = segments.stream().anyMatch(segment -> segment.traits().hasProducers());
    boolean hasTxnIndexes = !context.files().bases(SegmentFiles.TXN_INDEX).isEmpty();
    if (segments.isEmpty() || (!hasProducers && snapshots.isEmpty() && !hasTxnIndexes)) {
      return;
    }
    if (hasProducers) {
      requireOne();
    }
    tellAhead(end);
    isComplete = compaction != Compaction.SURELY;
    begin(segments.get(0).baseOffset());
    long expected = segments.get(0).baseOffset();
    for (SegmentFacts segment : segments) {
      boolean isInOrder = segment.baseOffset() >= expected && segment.hasRightOffsets();
      areComparable &= segment.baseOffset() <= expected && segment.gaps().first().isEmpty();
      expected = segment.nextOffset();
      isComplete &= segment.damage().isEmpty() && segment.isWhole();
      if (hasProducers || hasTxnIndexes) {
        checkTransactions(segment, isInOrder);
      }
    }
    compareUpTo(end);
  }

  /** A segment that cannot be replayed counts as missing for the later ones. */
  private void checkTransactions(SegmentFacts segment, boolean isInOrder) throws IOException {
    TxnIndexCheck index = new TxnIndexCheck(context, findings, segment);
    index.read();
    List<AbortedTransaction> aborted = new ArrayList<>();
    replay.enter(index.entries(), aborted::add);
    if (isInOrder && segment.isWhole() && replay(segment, index)) {
      compareUpTo(segment.nextOffset());
      replay.passTo(endOf(segment));
      index.compare(aborted);
    } else {
      isComplete = false;
    }
    index.tell();
  }

  /** The next segment's base offset or, for the last segment, the recovery point. */
  private long endOf(SegmentFacts segment) {
    return context
        .files()
        .nextBase(segment.baseOffset())
        .orElse(context.state().offset(Kind.RECOVERY_POINT, context.partition()).orElse(0L));
  }

  private void tellAhead(long end) {
    for (long ahead : snapshots.tailSet(end, false)) {
      findings.add(
          Finding.of(
              FindingKind.SNAPSHOT_AHEAD,
              context.files().path(ahead, SegmentFiles.SNAPSHOT),
              0,
              "a snapshot at offset " + ahead,
              "no snapshot past the log end offset " + end));
    }
    snapshots.tailSet(end, false).clear();
  }

  /** Without any snapshot, even one past the end, Kafka assumes that there are no producers. */
  private void requireOne() {
    if (snapshots.isEmpty() && context.state().stop() == Stop.CLEAN) {
      findings.add(
          Finding.of(
              FindingKind.SNAPSHOT_MISSING,
              context.files().folder(),
              0,
              "no producer snapshot",
              "a snapshot at the log end offset"));
    }
  }

  /** The initial state comes from the snapshot at the first offset, or is empty at offset 0. */
  private void begin(long firstOffset) throws IOException {
    long start = context.state().offset(Kind.LOG_START, context.partition()).orElse(firstOffset);
    areComparable = start <= firstOffset;
    boolean isKnown = firstOffset == 0;
    for (long early : List.copyOf(snapshots.headSet(firstOffset, true))) {
      Optional<List<ProducerState>> known = compare.read(early);
      snapshots.remove(early);
      if (early == firstOffset && known.isPresent()) {
        producers.remember(known.get(), Long.MIN_VALUE);
        isKnown = true;
      }
    }
    isComplete &= isKnown;
    // In a tiered log, an abort needs its entry even if the transaction's batches are all remote.
    long readableFrom =
        isKnown && start <= firstOffset && context.isTiered() ? 0 : Math.max(start, firstOffset);
    replay = new TransactionReplay(producers, isKnown ? firstOffset : 0, readableFrom);
  }

  /** Replays a segment's batches and returns whether that succeeded. */
  private boolean replay(SegmentFacts segment, TxnIndexCheck index) throws IOException {
    Path file = context.files().path(segment.baseOffset(), SegmentFiles.LOG);
    long sizeBytes = context.files().sizeBytes(segment.baseOffset(), SegmentFiles.LOG);
    try (DiskFile log = context.disk().openReadOnly(file)) {
      int from = 0;
      for (Stretch stretch : segment.damage()) {
        replay(BatchWalk.headers(log, from, stretch.position()), index);
        from = stretch.end();
      }
      int to = (int) Math.min(Integer.MAX_VALUE, sizeBytes);
      replay(BatchWalk.headers(log, Math.min(from, to), to), index);
      return true;
    } catch (NoSuchFileException | CorruptLogException notForUs) {
      // A broker removed it meanwhile, or its batches are of an old format, without producers.
      return false;
    }
  }

  private void replay(BatchWalk walk, TxnIndexCheck index) throws IOException {
    while (walk.next()) {
      RecordBatch batch = walk.batch();
      compareUpTo(batch.baseOffset());
      areComparable &= !Filler.is(batch);
      if (batch.isTransactional()
          && !batch.isControl()
          && producers.stateOf(batch.producerId()).transactionStart().isEmpty()) {
        index.transactionBegins(batch.producerId(), batch.baseOffset());
      }
      replay.take(batch.isControl() && batch.hasProducerId() ? walk.soundBatch() : batch);
    }
  }

  private void compareUpTo(long offset) throws IOException {
    while (!snapshots.isEmpty() && snapshots.first() <= offset) {
      long at = snapshots.pollFirst();
      Optional<List<ProducerState>> found = compare.read(at);
      if (found.isPresent() && isComplete && areComparable && !isOfCrash(at)) {
        compare.compare(at, found.get(), producers.all());
      }
    }
  }

  private boolean isOfCrash(long offset) {
    return context.state().stop() == Stop.RUNNING
        || context.state().mayBeTornAt(context.partition(), offset);
  }
}
