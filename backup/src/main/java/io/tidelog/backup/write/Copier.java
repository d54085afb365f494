package io.tidelog.backup.write;

import io.tidelog.backup.format.LogCopy;
import io.tidelog.backup.format.Run;
import io.tidelog.objectstore.StoreWatch;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.txn.Filler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Keeps the copy of one partition up to date. What it has read outlasts a failure. */
final class Copier {
  /** A compacted log is copied again when its copy is twice as large, and this much more. */
  private static final long SLACK_BYTES = 1 << 20;

  private static final int NO_EPOCH = -1;

  /** A copy, and the leader epoch in which it is known to be a prefix of the log. */
  private record Checked(LogCopy copy, int epoch) {}

  /** The last copy that is a state of the log, and the time up to which it is complete. */
  private record Usable(Checked checked, long timeMs) {}

  private final Source source;
  private final Packer packer;
  private final InstantSource clock;
  private Checked current;
  private Usable usable;
  private CopyPhase phase = CopyPhase.FOLLOWING;
  private DeletionWatch watch;
  private RecopyPause pause = RecopyPause.NONE;
  private boolean hasDroppedRecords;

  /** Null unless {@link #advance} is running. */
  private @Nullable Pass pass;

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
    this.current = new Checked(copy, NO_EPOCH);
    this.usable = new Usable(current, currentMs);
    this.watch = DeletionWatch.unknownSince(currentMs);
  }

  LogCopy copy() {
    return current.copy;
  }

  /** What another process can continue from, given {@link #currentMs}. */
  LogCopy progress() {
    return pass == null ? copy() : pass.result();
  }

  long currentMs() {
    return watch.sinceMs();
  }

  /** Where {@link #advance} will probably read first. */
  long firstOffsetToRead(Source.Log log) {
    if (copy().runs().isEmpty() || copy().end() <= log.start() || hasOutgrown(log)) {
      return log.start();
    }
    return mustCompare(log) ? copy().end() - 1 : copy().end();
  }

  private boolean mustCompare(Source.Log log) {
    return current.epoch != log.leaderEpoch()
        || copy().end() > log.end()
        || !source.hasTopicId(log.id());
  }

  private boolean hasOutgrown(Source.Log log) {
    long logBytes =
        source.tellsSizes() ? log.sizeBytes() : copy().fullBytes().orElseGet(copy()::sizeBytes);
    return log.isCompacted() && copy().sizeBytes() > 2 * logBytes + SLACK_BYTES;
  }

  /**
   * Another node has written the copy, so no point may list it before it is compared with the log.
   */
  void distrust() {
    usable = new Usable(new Checked(new LogCopy(copy().id(), 0, 0, List.of()), NO_EPOCH), 0);
  }

  /** The next cut is copied from the log start offset. If that fails, the copy remains usable. */
  void copyAgain() {
    phase = CopyPhase.OUTDATED;
  }

  void replace(List<Run> runs) {
    LogCopy replaced = copy().with(runs);
    if (replaced.end() != copy().end()) {
      throw new IllegalStateException("Moving runs would change the end of " + copy().id());
    }
    current = new Checked(replaced, current.epoch);
    usable = new Usable(current, usable.timeMs);
  }

  /**
   * Goes back to the last usable copy, for a point in which the partition lags. The rest would be
   * in packs that no point keeps.
   *
   * @return the time of its state
   */
  long fallBack() {
    if (!copy().equals(usable.checked.copy)) {
      current = usable.checked;
      watch = watch.broken();
    }
    watch = watch.since(usable.timeMs);
    return usable.timeMs;
  }

  /** Whether the log has lost copied records at its end since the last point. */
  boolean hasDroppedRecords() {
    return hasDroppedRecords;
  }

  void stored() {
    hasDroppedRecords = false;
  }

  void stopWatchingConfigs() {
    watch = watch.broken();
  }

  /**
   * Copies up to a cut.
   *
   * @return false if it met compacted offsets. The records that replaced them may lie after this
   *     cut, so only a later cut can be a point.
   */
  boolean advance(Source.Log log, long cutMs) throws IOException {
    if (log.isOffline()) {
      pause = RecopyPause.NONE;
      throw new Unreadable(
          log.id() + " has no leader that knows its high watermark, or cannot commit a transaction",
          null);
    }
    phase = watch.isShortenedBy(log) ? phase.afterShorterRetention() : phase;
    watch = watch.seeing(log);
    Pass running = new Pass(log, cutMs, runsToKeep(log));
    pass = running;
    boolean isWhole = false;
    try {
      isWhole = running.run();
      return isWhole;
    } finally {
      pass = null;
      settle(running, isWhole);
    }
  }

  private List<Run> runsToKeep(Source.Log log) throws IOException {
    List<Run> runs = new ArrayList<>(copy().runs());
    runs.removeIf(run -> run.end() <= log.start());
    List<Run> held = List.copyOf(runs);
    if (hasOutgrown(log)) {
      runs.clear();
    }
    if (mustCompare(log)) {
      while (!runs.isEmpty() && !isInLog(runs.get(runs.size() - 1), log)) {
        runs.subList(log.isCompacted() ? 0 : runs.size() - 1, runs.size()).clear();
        hasDroppedRecords |= !log.isCompacted() || copy().end() > log.end();
      }
    }
    if (!runs.isEmpty() && log.start() < Math.min(copy().start(), runs.get(0).base())) {
      runs.clear(); // A new leader, or an older directory, has records that were deleted here.
    }
    if (phase == CopyPhase.OUTDATED && !log.hasLoss()) {
      phase = CopyPhase.FOLLOWING;
      runs.clear();
    }
    if (runs.isEmpty()) {
      reportDropped(held);
    }
    return runs;
  }

  private void reportDropped(List<Run> runs) {
    if (!runs.isEmpty()) {
      source.copiesAgain(copy().id(), runs.stream().mapToLong(Run::sizeBytes).sum());
    }
  }

  private void settle(Pass ended, boolean isWhole) {
    current = new Checked(ended.result(), ended.log.leaderEpoch());
    if (isWhole) {
      phase = phase.afterReachingCut();
      pause = pause.afterUsableCopy();
      usable = new Usable(current, ended.cutMs);
    } else if (!ended.log.isCompacted()
        && !ended.runs.isEmpty()
        && copy().end() >= usable.checked.copy.end()) {
      // Each prefix of a log is one of its states, unless compaction has removed records.
      usable = new Usable(current, usable.timeMs);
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

  private List<RecordBatch> read(Source.Log log, long offset, int maxBytes) throws IOException {
    try {
      List<RecordBatch> batches = Run.batchesOf(source.read(log, offset, maxBytes));
      if (batches.isEmpty()) {
        throw new IOException("%s returned no records at offset %d".formatted(log.id(), offset));
      }
      return batches;
    } catch (IOException e) {
      pause = RecopyPause.NONE; // An outage does not show that compaction is too fast.
      throw new Unreadable(StoreWatch.describe(e), e);
    }
  }

  /** The reading of one log up to one cut. */
  private final class Pass {
    private final Source.Log log;
    private final long cutMs;
    private final List<Run> runs;
    private OptionalLong fullBytes = copy().fullBytes();

    /** Whether it is a full copy that has been so slow that it may have missed a deletion. */
    private boolean needsProof;

    Pass(Source.Log log, long cutMs, List<Run> runs) {
      this.log = log;
      this.cutMs = cutMs;
      this.runs = runs;
    }

    LogCopy result() {
      return new LogCopy(
          log.id(), log.leaderEpoch(), log.start(), needsProof ? List.of() : runs, fullBytes);
    }

    boolean run() throws IOException {
      boolean isWhole =
          runs.isEmpty() && log.isCompacted() ? restart(pause.copies() > 0) : readOn();
      if (log.isCompacted() && !source.tellsSizes() && !needsProof && fullBytes.isEmpty()) {
        fullBytes = OptionalLong.of(result().sizeBytes());
      }
      return isWhole;
    }

    private boolean readOn() throws IOException {
      boolean isResumed = !runs.isEmpty();
      if (!isResumed) {
        watch = DeletionWatch.from(log, cutMs);
      }
      boolean isWhole = true;
      long next = isResumed ? runs.get(runs.size() - 1).end() : log.start();
      while (next < log.end()) {
        List<RecordBatch> batches = checkedBatchesFrom(next);
        if (batches.get(0).baseOffset() >= log.end()) {
          return isWhole && isHidden(next, batches.get(0));
        }
        if (hasGap(next, batches)) {
          isWhole = false;
          phase = phase.afterGap();
          if (!runs.isEmpty()
              && watch.mayHaveMissed(source.mayHaveCompacted(log), clock.millis())) {
            if (isResumed) {
              return restart(true);
            }
            needsProof = true;
          }
        }
        RecordBatch last = batches.get(batches.size() - 1);
        packer.extend(runs, batches.get(0), last);
        next = last.nextOffset();
      }
      watch = DeletionWatch.from(log, cutMs);
      return isWhole;
    }

    /** Only a topic that can be compacted, or could at an earlier cut, is suspected. */
    private boolean isHidden(long from, RecordBatch next) {
      boolean isHidden =
          source.mayHide(from, next) && fullBytes.isEmpty() && watch.retentionMs().isEmpty();
      if (isHidden && !watch.isUnbroken()) {
        source.tookForHidden(log.id());
      }
      return isHidden;
    }

    private boolean hasGap(long from, List<RecordBatch> batches) {
      long next = from;
      for (RecordBatch batch : batches) {
        if ((batch.baseOffset() > next && !isHidden(next, batch))
            || batch.recordCount() != batch.lastOffsetDelta() + 1L) {
          return true;
        }
        next = batch.nextOffset();
      }
      return false;
    }

    /** Up to the cut, or only the next batch if that lies after it. */
    private List<RecordBatch> checkedBatchesFrom(long from) throws IOException {
      List<RecordBatch> batches = read(log, from, LocalReader.READ_BYTES);
      RecordBatch first = batches.get(0);
      if (Filler.is(first) && first.baseOffset() < from) {
        batches = List.of(Filler.of(from, first.nextOffset(), first.leaderEpoch()));
      }
      int count = 0;
      for (long next = from;
          count < batches.size() && batches.get(count).baseOffset() < log.end();
          count++) {
        RecordBatch batch = batches.get(count);
        boolean mayStartEarlier = runs.isEmpty() && count == 0;
        if (batch.crc() != batch.computeCrc()
            || batch.leaderEpoch() > log.leaderEpoch()
            || batch.nextOffset() <= next
            || (batch.baseOffset() < next && !mayStartEarlier)) {
          throw new Unreadable(
              "%s has a corrupt batch at offset %d. Run tidelog verify.".formatted(log.id(), next),
              null);
        }
        next = batch.nextOffset();
      }
      return batches.subList(0, Math.max(1, count));
    }

    private boolean restart(boolean mayWait) throws IOException {
      long beganMs = source.elapsedMs(clock);
      if (mayWait && source.pausesRecopies() && beganMs < pause.endMs()) {
        throw new Unreadable(
            "%s is compacted faster than it is copied. Raise its delete.retention.ms above twice the time of a copy (%d s) and of the backup's interval."
                .formatted(log.id(), pause.copyMs() / 1000 + 1),
            null);
      }
      reportDropped(runs);
      runs.clear();
      fullBytes = OptionalLong.empty();
      boolean isWhole = readOn();
      // A tombstone or a marker leaves the log only after the records that it hides.
      needsProof = needsProof && !runs.stream().allMatch(this::isUnchanged);
      pause = pause.afterCopy(beganMs, source.elapsedMs(clock));
      return isWhole;
    }

    /** A failed read counts as a change, because retention may have deleted the run's records. */
    private boolean isUnchanged(Run run) {
      ByteBuffer bytes = ByteBuffer.allocate(run.sizeBytes());
      return Merger.readLog(source, log, run.base(), bytes.duplicate()) && run.matches(bytes);
    }
  }
}
