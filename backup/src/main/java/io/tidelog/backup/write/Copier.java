package io.tidelog.backup.write;

import io.tidelog.backup.format.LogCopy;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.format.Run;
import io.tidelog.log.Filler;
import io.tidelog.objectstore.StoreWatch;
import io.tidelog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;

/** Keeps the copy of one partition up to date. What it has read outlasts a failure. */
final class Copier {
  /** A compacted log is copied again when its copy is twice as large, and this much more. */
  private static final long SLACK_BYTES = 1 << 20;

  private static final long PAUSE_FACTOR = 20;
  private static final long MAX_PAUSE_MS = 3_600_000;

  private final Source source;
  private final Packer packer;
  private final InstantSource clock;
  private LogCopy copy;

  /** The copy, with what a running {@link #advance} has added. */
  private Supplier<LogCopy> progress = this::copy;

  private OptionalLong fullBytes;

  /** The lowest delete.retention.ms since {@link #currentMs}; empty if nothing was compacted. */
  private OptionalLong deleteRetentionMs = OptionalLong.empty();

  /** False if the topic may have had other configs since then than those of the cuts. */
  private boolean hasWatchedConfigs;

  /** Whether compacted offsets were read since the copy was last a state of the log. */
  private boolean hasMetGap;

  /** Whether the running full copy has been so slow that it may have missed a deletion. */
  private boolean needsProof;

  /** The leader epoch in which the copy is known to be a prefix of the log. */
  private int checkedEpoch = -1;

  /** The time of the cut that the copy last reached, or at which it was begun. */
  private long currentMs;

  /** The last copy that is a state of the log, and the time up to which it is complete. */
  private LogCopy usable;

  private long usableMs;
  private int usableEpoch = -1;
  private boolean hasDroppedRecords;
  private boolean mustCopyAgain;

  /** How long the last full copy took, and when the next may begin that compaction forces. */
  private long copyMs;

  private long nextRestartMs = Long.MIN_VALUE;

  /** The full copies since the last usable one. */
  private int restarts;

  /** The partition cannot be copied now. The store has not failed. */
  static final class Unreadable extends IOException {
    private static final long serialVersionUID = 1L;

    Unreadable(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /**
   * @param currentMs the time of the copy's state
   */
  Copier(Source source, Packer packer, InstantSource clock, LogCopy copy, long currentMs) {
    this.source = source;
    this.packer = packer;
    this.clock = clock;
    this.copy = copy;
    this.currentMs = currentMs;
    this.fullBytes = copy.fullBytes();
    this.usable = copy;
    this.usableMs = currentMs;
  }

  LogCopy copy() {
    return copy;
  }

  /** What another process can continue from, given {@link #currentMs}. */
  LogCopy progress() {
    return progress.get();
  }

  long currentMs() {
    return currentMs;
  }

  /** Where {@link #advance} will probably read first. */
  long firstOffsetToRead(Source.Log log) {
    if (copy.runs().isEmpty() || copy.end() <= log.start() || hasOutgrown(log)) {
      return log.start();
    }
    return mustCompare(log) ? copy.end() - 1 : copy.end();
  }

  private boolean mustCompare(Source.Log log) {
    return checkedEpoch != log.leaderEpoch()
        || copy.end() > log.end()
        || !source.hasTopicId(log.id());
  }

  private boolean hasOutgrown(Source.Log log) {
    long logBytes = isClient() ? fullBytes.orElseGet(copy::sizeBytes) : log.sizeBytes();
    return log.isCompacted() && copy.sizeBytes() > 2 * logBytes + SLACK_BYTES;
  }

  private boolean isClient() {
    return source.kind() == Point.Kind.CLIENT;
  }

  /**
   * Another node has written the copy, so no point may list it before it is compared with the log.
   */
  void distrust() {
    usable = new LogCopy(copy.id(), 0, 0, List.of());
    usableMs = 0;
  }

  /** The next cut is copied from the log start offset. If that fails, the copy remains usable. */
  void copyAgain() {
    mustCopyAgain = true;
  }

  void replace(List<Run> runs) {
    LogCopy replaced = copy.with(runs);
    if (replaced.end() != copy.end()) {
      throw new IllegalStateException("Moving runs would change the end of " + copy.id());
    }
    copy = replaced;
    usable = copy;
  }

  /**
   * Goes back to the last usable copy, for a point in which the partition lags. The rest would be
   * in packs that no point keeps.
   *
   * @return the time of its state
   */
  long fallBack() {
    if (!copy.equals(usable)) {
      copy = usable;
      checkedEpoch = usableEpoch;
      hasWatchedConfigs = false;
    }
    currentMs = usableMs;
    return usableMs;
  }

  /** Whether the log has lost copied records at its end since the last point. */
  boolean hasDroppedRecords() {
    return hasDroppedRecords;
  }

  void stored() {
    hasDroppedRecords = false;
  }

  void stopWatchingConfigs() {
    hasWatchedConfigs = false;
  }

  /**
   * Copies up to a cut.
   *
   * @return false if it met compacted offsets. The records that replaced them may lie after this
   *     cut, so only a later cut can be a point.
   */
  boolean advance(Source.Log log, long cutMs) throws IOException {
    if (log.isOffline()) {
      endPause();
      throw new Unreadable(
          log.id() + " has no leader that knows its high watermark, or cannot commit a transaction",
          null);
    }
    if (log.isCompacted() && log.deleteRetentionMs() < deleteRetentionMs.orElse(Long.MAX_VALUE)) {
      mustCopyAgain |= hasMetGap; // That gap was judged by the earlier value.
      deleteRetentionMs = OptionalLong.of(log.deleteRetentionMs());
    }
    List<Run> runs = new ArrayList<>(copy.runs());
    runs.removeIf(run -> run.end() <= log.start());
    if (hasOutgrown(log)) {
      runs.clear();
    }
    if (mustCompare(log)) {
      while (!runs.isEmpty() && !isInLog(runs.get(runs.size() - 1), log)) {
        runs.subList(log.isCompacted() ? 0 : runs.size() - 1, runs.size()).clear();
        hasDroppedRecords |= !log.isCompacted() || copy.end() > log.end();
      }
      checkedEpoch = log.leaderEpoch();
    }
    if (!runs.isEmpty() && log.start() < Math.min(copy.start(), runs.get(0).base())) {
      runs.clear(); // A new leader, or an older directory, has records that were deleted here.
    }
    if (mustCopyAgain && !log.hasLoss()) {
      mustCopyAgain = false;
      runs.clear();
    }
    boolean isWhole = false;
    progress =
        () ->
            new LogCopy(
                log.id(), log.leaderEpoch(), log.start(), needsProof ? List.of() : runs, fullBytes);
    try {
      isWhole =
          runs.isEmpty() && log.isCompacted()
              ? restart(log, runs, cutMs, restarts > 0)
              : readOn(log, runs, cutMs);
      if (log.isCompacted() && isClient() && !needsProof && fullBytes.isEmpty()) {
        fullBytes = OptionalLong.of(progress().sizeBytes());
      }
      hasMetGap &= !isWhole;
      return isWhole;
    } finally {
      copy = progress();
      progress = this::copy;
      needsProof = false;
      // Each prefix of a log is one of its states, unless compaction has removed records.
      if (isWhole || (!log.isCompacted() && !runs.isEmpty() && copy.end() >= usable.end())) {
        usable = copy;
        usableEpoch = checkedEpoch;
        usableMs = isWhole ? cutMs : usableMs;
        restarts = isWhole ? 0 : restarts;
      }
    }
  }

  private boolean isInLog(Run run, Source.Log log) throws IOException {
    if (run.end() > log.end()) {
      return false;
    }
    RecordBatch found = read(log, run.end() - 1, 1).get(0);
    // If the log has lost the batch, the copy is the better one.
    return Filler.is(found)
        ? found.leaderEpoch() == (int) (run.last() >> 32)
        : found.nextOffset() == run.end() && Run.fingerprint(found) == run.last();
  }

  private boolean readOn(Source.Log log, List<Run> runs, long cutMs) throws IOException {
    if (runs.isEmpty()) {
      becomeCurrent(log, cutMs);
    }
    boolean isResumed = !runs.isEmpty();
    boolean isWhole = true;
    long next = runs.isEmpty() ? log.start() : runs.get(runs.size() - 1).end();
    while (next < log.end()) {
      List<RecordBatch> batches = read(log, next, LocalReader.READ_BYTES);
      RecordBatch first = batches.get(0);
      if (Filler.is(first) && first.baseOffset() < next) {
        batches = List.of(Filler.of(next, first.nextOffset(), first.leaderEpoch()));
      }
      RecordBatch last = null;
      boolean hasGap = false;
      for (RecordBatch batch : batches) {
        if (batch.baseOffset() >= log.end()) {
          break;
        }
        boolean mayStartEarlier = runs.isEmpty() && last == null;
        if (batch.crc() != batch.computeCrc()
            || batch.leaderEpoch() > log.leaderEpoch()
            || batch.nextOffset() <= next
            || (batch.baseOffset() < next && !mayStartEarlier)) {
          throw new Unreadable(
              "%s has a corrupt batch at offset %d. Run tidelog verify.".formatted(log.id(), next),
              null);
        }
        hasGap |= batch.baseOffset() > next || batch.recordCount() != batch.lastOffsetDelta() + 1L;
        next = batch.nextOffset();
        last = batch;
      }
      if (last == null) {
        return false;
      }
      isWhole &= !hasGap;
      hasMetGap |= hasGap;
      if (hasGap && !runs.isEmpty() && mayHaveMissedDeletions(log)) {
        if (isResumed) {
          return restart(log, runs, cutMs, true);
        }
        needsProof = true;
      }
      packer.extend(runs, batches.get(0), last);
    }
    becomeCurrent(log, cutMs);
    return isWhole;
  }

  private void becomeCurrent(Source.Log log, long cutMs) {
    currentMs = cutMs;
    hasWatchedConfigs = true;
    deleteRetentionMs =
        log.isCompacted() ? OptionalLong.of(log.deleteRetentionMs()) : OptionalLong.empty();
  }

  /** The pauses keep one table that is never copied in time from taking the others' bandwidth. */
  private boolean restart(Source.Log log, List<Run> runs, long cutMs, boolean mayWait)
      throws IOException {
    long beganMs = source.elapsedMs(clock);
    if (mayWait && !isClient() && beganMs < nextRestartMs) {
      throw new Unreadable(
          "%s is compacted faster than it is copied. Raise its delete.retention.ms above twice the time of a copy (%d s) and of the backup's interval."
              .formatted(log.id(), copyMs / 1000 + 1),
          null);
    }
    runs.clear();
    fullBytes = OptionalLong.empty();
    boolean isWhole = readOn(log, runs, cutMs);
    // A tombstone or a marker leaves the log only after the records that it hides.
    needsProof = needsProof && !runs.stream().allMatch(run -> isUnchanged(run, log));
    copyMs = Math.max(0, source.elapsedMs(clock) - beganMs);
    nextRestartMs =
        source.elapsedMs(clock)
            + Math.min(MAX_PAUSE_MS, (PAUSE_FACTOR * copyMs) << Math.min(restarts++, 10));
    return isWhole;
  }

  /** A copy that an outage has interrupted does not show that compaction is too fast. */
  private void endPause() {
    restarts = 0;
    nextRestartMs = Long.MIN_VALUE;
  }

  /** A failed read counts as a change, because retention may have deleted the run's records. */
  private boolean isUnchanged(Run run, Source.Log log) {
    ByteBuffer bytes = ByteBuffer.allocate(run.sizeBytes());
    return Merger.readLog(source, log, run.base(), bytes.duplicate()) && run.matches(bytes);
  }

  /** Compaction removes tombstones and markers that the older part of the copy still needs. */
  private boolean mayHaveMissedDeletions(Source.Log log) {
    // After a loss, the gap may be that loss, and the copy is better than the log.
    boolean mayHaveBeenCompacted = isClient() || (log.isCompacted() && !log.hasLoss());
    if (!hasWatchedConfigs && mayHaveBeenCompacted) {
      return true;
    }
    return deleteRetentionMs.isPresent()
        && Math.abs(clock.millis() - currentMs) >= deleteRetentionMs.getAsLong() / 2;
  }

  private List<RecordBatch> read(Source.Log log, long offset, int maxBytes) throws IOException {
    try {
      List<RecordBatch> batches = Run.batchesOf(source.read(log, offset, maxBytes));
      if (batches.isEmpty()) {
        throw new IOException("%s returned no records at offset %d".formatted(log.id(), offset));
      }
      return batches;
    } catch (IOException e) {
      endPause();
      throw new Unreadable(StoreWatch.describe(e), e);
    }
  }
}
