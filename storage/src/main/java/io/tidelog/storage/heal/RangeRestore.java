package io.tidelog.storage.heal;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.append.FetchedBatches;
import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.log.LogHandle;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.txn.Filler;
import io.tidelog.storage.view.LogChangedException;
import io.tidelog.storage.view.LogView;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * One attempt to restore a lost range of a replica from one other replica, the source. The log
 * changes only when the attempt ends. For one thread at a time; every call may wait for the disk.
 *
 * <p>Its invariants:
 *
 * <ol>
 *   <li>A batch is accepted only if its leader epoch proves that it is the batch that was lost.
 *   <li>Offsets that the source did not supply stay lost.
 *   <li>No valid batch is dropped, except when the whole compacted part of the log is replaced.
 *   <li>Batches from different stages of compaction are never mixed, except by {@link
 *       Method#SPLICE}.
 * </ol>
 */
public final class RangeRestore implements Closeable {
  /** What an attempt takes from the source. */
  public enum Method {
    /** In a compacted log: the batches whose remains are the corrupt bytes. */
    IDENTICAL,
    /**
     * Batches that compaction has not touched. This log must not be compacted after the range: it
     * may have removed the tombstone or marker of a record that would come back.
     */
    COMPLETE,
    /** In a compacted log: everything up to the end of the range and of the compacted part. */
    PREFIX,
    /** For a range that is being given up: also what the other methods cannot prove. */
    SPLICE
  }

  private final PartitionLog log;
  private final Method method;

  /** The lost range in which the attempt begins or, with {@link Method#PREFIX}, ends. */
  private final OffsetRange lost;

  private final boolean mayHaveGaps;

  /** One, except with {@link Method#PREFIX}. */
  private final List<SegmentPatch> patches = new ArrayList<>();

  private final List<OffsetRange> restored = new ArrayList<>();

  /** The leader epochs of the new batches. */
  private final List<EpochEntry> epochs = new ArrayList<>();

  private boolean correctsEpochs;
  private boolean hasMetUnproven;
  private boolean hasCopiedFiller;
  private int current;
  private long fetchOffset;
  private int matchedBytes;

  private RangeRestore(PartitionLog log, Method method, OffsetRange lost) {
    this.log = log;
    this.method = method;
    this.lost = lost;
    this.mayHaveGaps = LogHealing.of(log).mayHaveGaps();
  }

  /**
   * Begins at the start of a lost range. Only one attempt at a time may run on a log.
   *
   * @return null if the method does not apply to the range
   * @throws LogChangedException the log has just changed
   */
  public static RangeRestore begin(PartitionLog log, OffsetRange lost, Method method)
      throws IOException {
    RangeRestore restore = new RangeRestore(log, method, lost);
    if (!restore.plan()) {
      return null;
    }
    restore.fetchOffset = restore.range().start();
    return restore;
  }

  private boolean plan() throws IOException {
    LogHealing healing = LogHealing.of(log);
    boolean applies =
        switch (method) {
          case IDENTICAL -> mayHaveGaps && !healing.hasMissingIn(lost);
          case COMPLETE -> isUncompactedAfterRange();
          case PREFIX -> mayHaveGaps;
          case SPLICE -> true;
        };
    if (!applies) {
      return false;
    }
    if (method == Method.PREFIX) {
      long to = Math.max(lost.end(), healing.compactedTo());
      LogView view = healing.sealedTo(to);
      for (long from = view.localStart(); from < to; from = range().end()) {
        patches.add(new SegmentPatch(log, view, from, to));
      }
      return !patches.isEmpty();
    }
    SegmentPatch patch = firstWithoutValid(log, lost);
    if (patch != null) {
      patches.add(patch);
    }
    return patch != null;
  }

  /** The start of a range up to its first valid batch; null if it begins with one. */
  private static SegmentPatch firstWithoutValid(PartitionLog log, OffsetRange lost)
      throws IOException {
    LogView view = LogHealing.of(log).sealedTo(lost.start() + 1);
    SegmentPatch patch = new SegmentPatch(log, view, lost.start(), lost.end());
    if (patch.valid() != null && patch.valid().start() > lost.start()) {
      patch = new SegmentPatch(log, view, lost.start(), patch.valid().start());
    }
    return patch.valid() == null ? patch : null;
  }

  private boolean isUncompactedAfterRange() throws IOException {
    return !mayHaveGaps || LogHealing.of(log).compactedTo() <= lost.start();
  }

  /**
   * Puts the first valid batches of a lost range back in service. A crash during a restore leaves
   * such batches, and so do files from a backup.
   *
   * @param splices whether compacted batches count too
   * @return the offsets of those batches; empty if there were none
   */
  public static Optional<OffsetRange> keepValid(PartitionLog log, OffsetRange lost, boolean splices)
      throws IOException {
    for (long from = lost.start(); from < lost.end(); ) {
      SegmentPatch patch =
          new SegmentPatch(log, LogHealing.of(log).sealedTo(from + 1), from, lost.end());
      OffsetRange valid = patch.valid();
      if (valid != null && (splices || patch.isValidComplete())) {
        completeRestore(log, new Outcome(List.of(patch), valid, List.of(valid), List.of(), true));
        return Optional.of(valid);
      }
      from = valid == null ? patch.range().end() : valid.end();
    }
    return Optional.empty();
  }

  /**
   * Gives up the start of a lost range that has no valid batch, as far as one segment goes. A
   * {@link Filler} takes its place.
   *
   * @param markers the {@link RangeMarkers} of each other replica
   * @return the offsets that were given up
   */
  public static OffsetRange giveUp(
      PartitionLog log, OffsetRange lost, List<List<RecordBatch>> markers) throws IOException {
    SegmentPatch first = firstWithoutValid(log, lost);
    if (first == null) {
      throw LogChangedException.byRestore(log.topicPartition());
    }
    try (SegmentPatch patch = first) {
      OffsetRange range = new OffsetRange(patch.range().start(), patch.limit());
      long next = range.start();
      for (RecordBatch marker : RangeMarkers.in(log, range, markers)) {
        fill(log, patch, next, marker.baseOffset());
        patch.write(marker);
        next = marker.nextOffset();
      }
      fill(log, patch, next, range.end());
      patch.keepOldBytes();
      patch.finish();
      completeRestore(
          log, new Outcome(List.of(patch), patch.range(), List.of(range), List.of(), true));
      return range;
    }
  }

  private static void fill(PartitionLog log, SegmentPatch patch, long from, long to)
      throws IOException {
    for (long next = from; next < to; ) {
      long end = LogHealing.of(log).endOfEpochAt(next, to);
      patch.write(Filler.of(next, end, log.epochAt(next)));
      next = end;
    }
  }

  /** The offsets that this attempt may replace. */
  public OffsetRange range() {
    return new OffsetRange(
        patches.get(0).range().start(), patches.get(patches.size() - 1).range().end());
  }

  /** Where to fetch from the source. */
  public long fetchOffset() {
    return fetchOffset;
  }

  /**
   * Takes the records of a fetch at {@link #fetchOffset}.
   *
   * @param highWatermark the source's
   * @return whether to fetch again; otherwise call {@link #end}
   * @throws io.tidelog.record.InvalidBatchException the first batch is invalid
   */
  public boolean accept(ByteBuffer records, long highWatermark) throws IOException {
    long before = fetchOffset;
    for (RecordBatch batch : FetchedBatches.of(records, Integer.MAX_VALUE)) {
      if (batch.nextOffset() > fetchOffset && !take(batch, highWatermark)) {
        return false;
      }
    }
    return fetchOffset > before;
  }

  /**
   * Continues after offsets that the source has lost too.
   *
   * @return whether to fetch again; otherwise call {@link #end}
   */
  public boolean skipTo(long offset) {
    if (offset <= fetchOffset || method == Method.IDENTICAL || method == Method.PREFIX) {
      return false;
    }
    fetchOffset = offset;
    return offset < range().end();
  }

  private boolean take(RecordBatch batch, long highWatermark) throws IOException {
    long end = range().end();
    boolean isCompacted = batch.baseOffset() > fetchOffset || !Filler.isComplete(batch);
    if (method == Method.COMPLETE && isCompacted && mayHaveGaps) {
      restored.clear(); // Only another method can complete the range.
      return false;
    }
    if (!isProven(batch, highWatermark)) {
      return false;
    }
    // In a log that cannot have gaps, a gap means that the source has lost these offsets too.
    advance(Math.min(batch.baseOffset(), end), mayHaveGaps);
    while (fetchOffset < Math.min(batch.nextOffset(), end)) {
      while (fetchOffset >= patches.get(current).range().end()) {
        current++;
      }
      SegmentPatch patch = patches.get(current);
      if (fetchOffset >= patch.limit()) {
        return false;
      }
      RecordBatch next =
          Filler.is(batch)
              ? Filler.of(
                  fetchOffset, Math.min(batch.nextOffset(), patch.limit()), batch.leaderEpoch())
              : batch;
      if (next.baseOffset() < patch.writtenTo()
          || next.nextOffset() > patch.limit()
          || (method == Method.COMPLETE && !Filler.isComplete(next))) {
        return false;
      }
      if (method != Method.IDENTICAL || matchesRemains(patch, next)) {
        write(patch, next);
      }
      // Once all corrupt bytes are matched, the rest of the range is a gap. The source may end in
      // it.
      boolean isMatched = matchedBytes > 0 && matchedBytes == patch.replacedBytes();
      advance(isMatched ? end : next.nextOffset(), true);
    }
    boolean isSplit =
        (method == Method.COMPLETE || method == Method.SPLICE) && patches.get(0).isFull();
    return fetchOffset < end && !isSplit;
  }

  private void advance(long offset, boolean isRestored) {
    if (offset <= fetchOffset) {
      return;
    }
    if (isRestored) {
      int last = restored.size() - 1;
      boolean isAdjacent = last >= 0 && restored.get(last).end() == fetchOffset;
      restored.add(
          new OffsetRange(isAdjacent ? restored.remove(last).start() : fetchOffset, offset));
    }
    fetchOffset = offset;
  }

  /**
   * A leader epoch and an offset identify a batch. But epochs that were rebuilt from the batches
   * lack those that begin in a lost range. So a committed batch may also have a later epoch, up to
   * the one that follows the range.
   */
  private boolean isProven(RecordBatch batch, long highWatermark) {
    long offset = Math.max(batch.baseOffset(), fetchOffset);
    int epoch = batch.leaderEpoch();
    int expected = log.epochAt(Math.min(offset, range().end() - 1));
    if (offset >= range().end()) {
      return epoch >= expected; // It only shows that the source has a gap before it.
    }
    if (!epochs.isEmpty() && epoch < epochs.get(epochs.size() - 1).epoch()) {
      return false;
    }
    boolean isFirst = lost.start() == log.view().localStart();
    boolean mayFit =
        offset >= lost.start() && (epoch > expected || isFirst) && epoch <= log.epochAt(lost.end());
    boolean isProven =
        epoch == expected
            || (mayFit && (batch.nextOffset() <= highWatermark || method == Method.SPLICE));
    hasMetUnproven |= mayFit && !isProven;
    return isProven;
  }

  /** Whether the source has given up some of the offsets that it supplied. */
  public boolean hasCopiedFiller() {
    return hasCopiedFiller;
  }

  /** Whether the source has a batch that may be the lost one, but is not known to be committed. */
  public boolean hasMetUnproven() {
    return hasMetUnproven;
  }

  /** The CRC covers the rest of a batch, so one of the two identifies its content. */
  private boolean matchesRemains(SegmentPatch patch, RecordBatch batch) throws IOException {
    ByteBuffer old = patch.oldBytes(matchedBytes, batch.sizeBytes());
    if (old == null || old.getLong(RecordBatch.BASE_OFFSET_AT) != batch.baseOffset()) {
      return false;
    }
    int covered = batch.sizeBytes() - RecordBatch.ATTRIBUTES_AT;
    boolean matches =
        old.getInt(RecordBatch.CRC_AT) == (int) batch.crc()
            || old.slice(RecordBatch.ATTRIBUTES_AT, covered)
                .equals(
                    batch.buffer().slice(batch.position() + RecordBatch.ATTRIBUTES_AT, covered));
    matchedBytes += matches ? batch.sizeBytes() : 0;
    return matches;
  }

  private void write(SegmentPatch patch, RecordBatch batch) throws IOException {
    patch.write(batch);
    hasCopiedFiller |= Filler.is(batch);
    long offset = Math.max(batch.baseOffset(), range().start());
    correctsEpochs |= batch.leaderEpoch() != log.epochAt(offset);
    if (epochs.isEmpty() || epochs.get(epochs.size() - 1).epoch() != batch.leaderEpoch()) {
      epochs.add(new EpochEntry(batch.leaderEpoch(), epochs.isEmpty() ? range().start() : offset));
    }
  }

  /**
   * Puts what the source has supplied in the log, if the method allows that.
   *
   * @return the offsets that are no longer lost
   * @throws LogChangedException a segment was deleted, compacted or truncated meanwhile
   */
  public List<OffsetRange> end() throws IOException {
    if (restored.isEmpty() || !isUsable()) {
      return List.of();
    }
    long end = restored.get(restored.size() - 1).end();
    List<SegmentPatch> used = patches.stream().filter(p -> p.range().start() < end).toList();
    OffsetRange replaced =
        new OffsetRange(range().start(), used.get(used.size() - 1).range().end());
    if (method != Method.PREFIX && !restored.equals(List.of(replaced))) {
      used.get(0).keepOldBytes();
    }
    for (SegmentPatch patch : used) {
      patch.finish();
    }
    completeRestore(
        log,
        new Outcome(
            used,
            replaced,
            restored,
            correctsEpochs ? epochs : List.of(),
            method != Method.PREFIX));
    return List.copyOf(restored);
  }

  /** A follower may have appended compacted batches since the attempt began. */
  private boolean isUsable() throws IOException {
    return switch (method) {
      case IDENTICAL ->
          fetchOffset == range().end() && matchedBytes == patches.get(0).replacedBytes();
      case COMPLETE -> isUncompactedAfterRange();
      // The rest of the planned range is then part of the lost one.
      case PREFIX -> fetchOffset > lost.start() && isLostUpToPlannedEnd() && isPastCompacted();
      case SPLICE -> true;
    };
  }

  private boolean isLostUpToPlannedEnd() {
    return fetchOffset == range().end() || range().end() <= lost.end();
  }

  private boolean isPastCompacted() throws IOException {
    return fetchOffset >= LogHealing.of(log).compactedTo();
  }

  /**
   * Installs restored batches and rebuilds what is derived from them. Their offsets are recorded as
   * missing meanwhile, so that a crash leaves nothing half done in service.
   */
  private static void completeRestore(PartitionLog log, Outcome outcome) throws IOException {
    LogHandle handle = log.handle();
    OffsetRange replaced = outcome.replaced();
    handle.exclusivelyAndNotify(() -> {
      if (!outcome.patches().stream().allMatch(patch -> patch.isCurrent(log.view()))) {
        throw LogChangedException.byRestore(log.topicPartition());
      }
      handle.requireSpaceToFinish();
      handle.sync();
      handle.leaveJournal();
      // Recovery must not truncate at the rest of the range.
      handle.host().saveRecoveryPoint(log);
      if (log.settings().compacts()) {
        handle.replication().allowGaps();
      }
      // The restored records are not compacted.
      handle.host().cutting(log, replaced.start());
      handle.lost().willMiss(replaced.start(), replaced.end());
      try {
        install(log, outcome);
      } catch (IOException e) {
        handle.fail(e);
        throw e;
      }
    });
  }

  private static void install(PartitionLog log, Outcome outcome) throws IOException {
    LogHandle handle = log.handle();
    for (SegmentPatch patch : outcome.patches()) {
      if (patch.hasFile()) {
        Segment old = patch.segment();
        int index = log.view().floor(old.baseOffset());
        Segment fresh =
            patch.install(handle.segmentSetting(log.directory()), outcome.keepsAborts());
        log.transactions().aborts().reopened(log.view().end());
        handle.publish(log.view().replacing(old.isRetired() ? index : index + 1, index + 1, fresh));
        if (old.isRetired()) {
          old.unpin();
        }
      }
    }
    OffsetRange replaced = outcome.replaced();
    if (!outcome.epochs().isEmpty()) {
      handle.epochs().replace(outcome.epochs(), replaced.end());
      handle.epochs().advanceTo(log.view().start()); // It may have moved during the restore.
      handle.epochs().save();
    }
    List<OffsetRange> left = LogHealing.of(log).ranges();
    for (OffsetRange range : outcome.restored()) {
      left = OffsetRanges.of(left).minus(range.start(), range.end());
    }
    long restoredTo = outcome.restored().get(outcome.restored().size() - 1).end();
    handle
        .producers()
        .rebuildFrom(
            log.view(),
            log.view().floor(replaced.start()),
            restoredTo,
            left,
            handle.producerCutoffMs(),
            handle.host()::repaired);
    // The last stable offset may have changed.
    handle.advanceHighWatermark(log.view().highWatermark());
    LogHealing.of(log).restored();
    log.transactions().doubtTransactions();
    for (OffsetRange range : outcome.restored()) {
      handle.lost().remove(range);
    }
    LogLosses.of(log).recordDamage();
  }

  /** Deletes what was fetched and is not in the log. */
  @Override
  public void close() throws IOException {
    for (SegmentPatch patch : patches) {
      patch.close();
    }
  }

  /**
   * What an attempt changes.
   *
   * @param replaced the offsets whose old bytes are dropped
   * @param restored the parts of them that can be read afterwards
   * @param epochs those of the new batches, if the log has others; otherwise empty
   * @param keepsAborts whether the transaction indexes of the segments still apply
   */
  record Outcome(
      List<SegmentPatch> patches,
      OffsetRange replaced,
      List<OffsetRange> restored,
      List<EpochEntry> epochs,
      boolean keepsAborts) {}
}
