package io.tidelog.storage.tools.verify;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.scan.BaseOffsetRule;
import io.tidelog.storage.scan.BatchWalk;
import io.tidelog.storage.scan.LegacyBatch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SegmentBytes;
import io.tidelog.storage.scan.TruncatedFileException;
import io.tidelog.storage.segment.OffsetWitness;
import io.tidelog.storage.tools.verify.IndexChecks.Trust;
import io.tidelog.storage.tools.verify.PartitionContext.Compaction;
import io.tidelog.storage.tools.verify.SegmentFacts.EpochStart;
import io.tidelog.storage.tools.verify.SegmentFacts.Known;
import io.tidelog.storage.tools.verify.SegmentFacts.Traits;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongConsumer;

/** Checks one segment: its log from the first byte to the last, and its indexes against it. */
final class SegmentCheck {
  private final PartitionContext context;
  private final long baseOffset;
  private final OptionalLong nextBase;
  private final Path log;
  private final CheckThreads threads;
  private final LongConsumer progress;
  private final FindingList findings = new FindingList();
  private final List<Stretch> damage = new ArrayList<>();
  private final List<EpochStart> epochs = new ArrayList<>();
  private final BatchOrder order;
  private IndexChecks indexes;
  private Traits traits = new Traits(false, false);
  private NullKeys nullKeys = NullKeys.NONE;
  private long batches;
  private long settledTo;
  private boolean hasOldBatches;
  private int scanned;

  /**
   * @param threads idle ones check pieces of a large segment
   * @param progress receives the number of bytes checked
   */
  SegmentCheck(
      PartitionContext context, long baseOffset, CheckThreads threads, LongConsumer progress) {
    this.threads = threads;
    this.context = context;
    this.baseOffset = baseOffset;
    this.nextBase = context.files().nextBase(baseOffset);
    this.log = context.files().path(baseOffset, SegmentFiles.LOG);
    this.progress = progress;
    this.order = new BatchOrder(log, baseOffset, findings, witness(), this::settled);
  }

  /** Checks the segment as far as it is readable. */
  SegmentFacts run() {
    long logBytes = context.files().sizeBytes(baseOffset, SegmentFiles.LOG);
    Known known = Known.PART;
    if (logBytes > Integer.MAX_VALUE) {
      findings.add(tooLarge(logBytes));
    } else {
      try {
        known = check((int) logBytes);
      } catch (IOException unreadable) {
        if (context.state().stop() != Stop.RUNNING || !isGone(unreadable)) {
          findings.add(Unreadable.finding(log, scanned, unreadable));
        }
      }
    }
    progress.accept(logBytes - scanned);
    return new SegmentFacts(
        baseOffset,
        order.nextOffset(),
        epochs,
        damage,
        order.gaps(),
        traits,
        batches,
        known,
        findings);
  }

  /** A running broker may delete or truncate a segment during the check. */
  private static boolean isGone(IOException e) {
    return e instanceof NoSuchFileException || e instanceof TruncatedFileException;
  }

  private Known check(int logBytes) throws IOException {
    try (DiskFile file = context.disk().openReadOnly(log);
        IndexChecks opened = IndexChecks.open(context, baseOffset, trust(), findings)) {
      Optional<Finding> exchanged = new ExchangedLog(context, baseOffset).find(file, logBytes);
      if (exchanged.isPresent()) {
        findings.add(exchanged.get());
        return Known.PART;
      }
      indexes = opened;
      scan(file, logBytes);
      order.end(nextBase, nextEpoch());
      OptionalLong namedEnd = indexes.end(logBytes, missingAtEnd());
      if (context.compaction() == Compaction.SURELY) {
        reportNullKeys();
      }
      return new Known(true, namedEnd);
    }
  }

  /** The offsets that are missing at the segment's end, unless compaction removed them. */
  private OffsetRange missingAtEnd() {
    long end = order.nextOffset();
    return new OffsetRange(end, Math.max(end, nextBase.orElse(end)));
  }

  private Finding tooLarge(long logBytes) {
    return Finding.of(
        FindingKind.LOG_TOO_LARGE,
        log,
        Integer.MAX_VALUE,
        logBytes + " bytes",
        "at most " + Integer.MAX_VALUE);
  }

  /** The leader epoch with which the next segment begins, if its first header can be read. */
  private int nextEpoch() {
    if (nextBase.isEmpty()) {
      return BatchOrder.ANY_EPOCH;
    }
    ByteBuffer header = ByteBuffer.allocate(RecordBatch.HEADER_BYTES);
    try (DiskFile next =
        context.disk().openReadOnly(context.files().path(nextBase.getAsLong(), SegmentFiles.LOG))) {
      boolean isWhole = next.read(header, 0) == RecordBatch.HEADER_BYTES;
      RecordBatch batch = RecordBatch.at(header.clear(), 0);
      return isWhole && batch.magic() == RecordBatch.MAGIC && batch.leaderEpoch() >= 0
          ? batch.leaderEpoch()
          : BatchOrder.ANY_EPOCH;
    } catch (IOException toldByItsOwnCheck) {
      return BatchOrder.ANY_EPOCH;
    }
  }

  /** Indexes that the next startup rebuilds cannot overrule a batch header. */
  private OffsetWitness witness() {
    return trust() == Trust.REBUILT
        ? OffsetWitness.NONE
        : OffsetWitness.of(context.disk(), context.files().folder(), baseOffset);
  }

  private Trust trust() {
    boolean isActive = nextBase.isEmpty();
    long end = nextBase.orElse(Long.MAX_VALUE);
    if (context.state().isReadAgain(context.partition(), end)) {
      return Trust.REBUILT;
    }
    return isActive && context.state().stop() != Stop.CLEAN ? Trust.GROWING : Trust.WHOLE;
  }

  /** Checks piece by piece. Bytes between batches are handled here, as they depend on the order. */
  private void scan(DiskFile file, int logBytes) throws IOException {
    BatchWalk walk = BatchWalk.scan(file, 0, logBytes);
    Queue<BatchWalk> idle = new ConcurrentLinkedQueue<>();
    Pieces pieces =
        new Pieces(
            threads,
            Pieces.starts(context, baseOffset, logBytes),
            logBytes,
            (from, to) -> {
              BatchWalk free = idle.poll();
              BatchWalk own = free == null ? BatchWalk.scan(file, 0, logBytes) : free;
              PieceFacts facts = new PieceCheck(context, log, own).run(from, to);
              idle.add(own);
              return facts;
            });
    boolean isAtEnd = false;
    while (!isAtEnd) {
      Optional<PieceFacts> ahead = pieces.at(scanned);
      PieceFacts piece =
          ahead.isPresent()
              ? ahead.get()
              : new PieceCheck(context, log, walk).run(scanned, pieces.endFrom(scanned));
      take(piece);
      isAtEnd = piece.end() >= logBytes;
      if (piece.isStopped() && !isAtEnd) {
        stepOver(file, walk, logBytes);
      }
    }
  }

  private void take(PieceFacts piece) throws IOException {
    for (BatchFacts batch : piece.batches()) {
      order.add(batch);
    }
    batches += piece.batches().size();
    traits = traits.or(piece.traits());
    nullKeys = nullKeys.plus(piece.nullKeys());
    findings.add(piece.findings());
    goOnAt(piece.end());
  }

  /** Skips bytes that are not a valid batch. */
  private void stepOver(DiskFile file, BatchWalk walk, int logBytes) throws IOException {
    long firstOffset = Math.max(order.nextOffset(), baseOffset);
    LogPart rest =
        new LogPart(
            scanned, logBytes, firstOffset, nextBase.orElse(BaseOffsetRule.limit(baseOffset)));
    switch (SegmentBytes.classify(file, walk, rest, Integer.MAX_VALUE)) {
      case SegmentBytes.Batch() -> {
        return; // A broker has written it meanwhile.
      }
      case SegmentBytes.Legacy(var message) -> addOld(message);
      case SegmentBytes.Corrupt(var defect) ->
          addDamage(Stretch.of(file, rest, walk.end(), defect));
    }
    goOnAt(walk.end());
  }

  private void goOnAt(int position) {
    progress.accept(position - scanned);
    scanned = position;
  }

  private void reportNullKeys() {
    if (nullKeys.count() > 0) {
      findings.add(
          Finding.of(
              FindingKind.NULL_KEY,
              log,
              nullKeys.firstAt(),
              nullKeys.count() + " records without a key, the first of them in this batch",
              "a key in every record"));
    }
  }

  private void addOld(LegacyBatch message) throws IOException {
    if (!hasOldBatches) {
      hasOldBatches = true;
      indexes.skipLegacySegment();
      findings.add(
          Finding.of(
              FindingKind.OLD_FORMAT,
              log,
              scanned,
              "message format " + message.magic(),
              "format " + RecordBatch.MAGIC));
    }
    order.skipTo(message.offset() + 1);
  }

  private void addDamage(Stretch stretch) throws IOException {
    order.skipTo(stretch.isTail() ? stretch.offset() : stretch.nextOffset());
    indexes.passOver(stretch);
    damage.add(stretch);
  }

  private void settled(BatchFacts batch) {
    if (batch.epoch() != RecordBatch.NO_LEADER_EPOCH
        && (epochs.isEmpty() || epochs.get(epochs.size() - 1).epoch() != batch.epoch())) {
      epochs.add(new EpochStart(batch.epoch(), batch.baseOffset(), batch.position(), settledTo));
    }
    settledTo = batch.nextOffset();
    indexes.add(batch);
  }
}
