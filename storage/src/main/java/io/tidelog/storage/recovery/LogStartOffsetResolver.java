package io.tidelog.storage.recovery;

import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.loss.LostRanges;
import io.tidelog.storage.recovery.HeardStart.Ruling;
import io.tidelog.storage.scan.CorruptLogException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * Determines the log start offset from three sources: {@code log-start-offset-checkpoint}, the
 * first entry of {@code leader-epoch-checkpoint}, and the name of the first segment.
 *
 * <p>An offset that the log never reached is wrong. Of two possible offsets the lower one wins, so
 * that no record is hidden. After an unclean shutdown a higher leader epoch entry wins instead,
 * because Kafka writes the other checkpoint up to a minute later. Batches are read only if the
 * sources disagree.
 */
public final class LogStartOffsetResolver {
  private static final String STARTS = Kind.LOG_START.fileName();

  private final PartitionDirectory directory;
  private final KnownState known;
  private final List<EpochEntry> epochs;

  private LogStartOffsetResolver(PartitionDirectory directory, KnownState known)
      throws IOException {
    this.directory = directory;
    this.known = known;
    this.epochs = directory.leaderEpochs();
  }

  /** Resolves the log start offset, given what the log directory's checkpoints say. */
  public static HeardStart resolve(PartitionDirectory directory, KnownState known)
      throws IOException {
    return new LogStartOffsetResolver(directory, known).resolve();
  }

  /** Reads the checkpoints beside a partition directory, skipping unreadable ones, and resolves. */
  public static HeardStart resolve(PartitionDirectory directory, TopicPartition partition)
      throws IOException {
    Path logDirectory = directory.folder().toAbsolutePath().getParent();
    SavedOffsets saved = SavedOffsets.read(directory.disk(), logDirectory, (kind, why) -> {});
    return resolve(directory, saved.of(partition));
  }

  /**
   * Returns the log start offset and the recovery point that startup uses.
   *
   * @param warnings receives a message for each checkpoint value that is ignored
   * @throws CorruptLogException if two possible offsets conflict after a clean shutdown: the lower
   *     one could expose deleted records, and the higher one could hide live ones
   */
  static KnownState reconcile(
      PartitionDirectory directory,
      KnownState known,
      boolean isTiered,
      Consumer<String> warnings,
      LostRanges lost)
      throws IOException {
    LogStartOffsetResolver resolver = new LogStartOffsetResolver(directory, known);
    HeardStart start = resolver.resolve();
    if (start.ruling() == Ruling.CONTRADICTED && known.stop() == KnownState.Stop.CLEAN) {
      throw resolver.conflict(start);
    }
    if (!isTiered || start.start() > start.firstLog()) {
      resolver.report(start, warnings);
    }
    if (!isTiered && !lost.restores()) {
      lost.addMissing(start.missingFrom(), start.firstLog());
    }
    return resolver.withPossibleRecoveryPoint(warnings).startingAt(start);
  }

  private HeardStart resolve() throws IOException {
    if (directory.logs().isEmpty()) {
      long saved = Math.max(0, known.start());
      return new HeardStart(Ruling.AGREED, saved, saved, saved, KnownState.UNKNOWN, saved);
    }
    long first = directory.logs().first();
    long byCheckpoint = Math.max(known.start(), first);
    OptionalLong byEpochs = startByEpochs(byCheckpoint);
    long other = byEpochs.orElse(byCheckpoint);
    boolean isClean = known.stop() == KnownState.Stop.CLEAN;
    // Only a crash can leave the log start offset beyond the data on disk.
    if (byEpochs.isPresent() && other == byCheckpoint && (!isClean || wasReached(other))) {
      return result(Ruling.AGREED, other, other);
    }
    boolean hasCheckpoint = known.start() >= 0 && !known.isUnnamed();
    long low = hasCheckpoint ? Math.min(byCheckpoint, other) : other;
    long high = Math.max(byCheckpoint, other);
    // A crash between the two writes of a deletion leaves the earlier deletion in the epochs.
    boolean isInterrupted = !isClean && hasCheckpoint && other < byCheckpoint;
    if (!isInterrupted && !wasReached(low)) {
      return result(Ruling.UNKNOWN, first, first);
    }
    if (low == high) {
      Ruling singleSource = byEpochs.isPresent() ? Ruling.DECIDED : Ruling.UNKNOWN;
      boolean isUsual = hasCheckpoint || known.isUnnamed() || known.recoveryPoint() <= first;
      return result(isUsual ? Ruling.AGREED : singleSource, low, low);
    }
    if (!wasReached(high)) {
      return result(Ruling.DECIDED, low, low);
    }
    boolean isCheckpointLate = !isClean && other == high;
    return result(Ruling.CONTRADICTED, isCheckpointLate ? high : low, low);
  }

  private HeardStart result(Ruling ruling, long start, long deletedBelow) {
    long byEpochs = epochs.isEmpty() ? KnownState.UNKNOWN : epochs.get(0).startOffset();
    return new HeardStart(
        ruling, start, deletedBelow, known.start(), byEpochs, directory.logs().first());
  }

  /**
   * The log start offset according to the leader epochs. Empty if they do not cover the first
   * records, which either predate leader epochs or have an epoch whose entry is lost.
   */
  private OptionalLong startByEpochs(long byCheckpoint) throws IOException {
    if (epochs.isEmpty()) {
      return OptionalLong.empty();
    }
    EpochEntry first = epochs.get(0);
    if (first.startOffset() <= byCheckpoint) {
      return OptionalLong.of(Math.max(first.startOffset(), directory.logs().first()));
    }
    OptionalInt before = directory.epochBefore(first.startOffset());
    boolean isCovered =
        before.isPresent()
            && before.getAsInt() >= 0
            && (known.start() >= 0
                ? before.getAsInt() == first.epoch()
                : before.getAsInt() <= first.epoch());
    return isCovered ? OptionalLong.of(first.startOffset()) : OptionalLong.empty();
  }

  /**
   * Whether the log ever reached an offset. The recovery point and the high watermark each count
   * unless the log and the other one contradict it.
   */
  private boolean wasReached(long offset) throws IOException {
    if (offset <= directory.logs().last()
        || offset <= Math.min(known.recoveryPoint(), known.highWatermark())) {
      return true;
    }
    long end = directory.endOffset();
    return offset <= end
        || (offset <= known.recoveryPoint() && !known.isOverstated(end))
        || (offset <= known.highWatermark() && known.end() != end);
  }

  private KnownState withPossibleRecoveryPoint(Consumer<String> warnings) throws IOException {
    if (directory.logs().isEmpty() || !known.isOverstated(Math.max(0, known.highWatermark()))) {
      return known;
    }
    long end = directory.endOffset();
    if (!known.isOverstated(end)) {
      return known;
    }
    warnings.accept(
        "%s: ignoring recovery point %d in %s: the log ends at offset %d and %s has %d"
            .formatted(
                directory.folder(),
                known.recoveryPoint(),
                Kind.RECOVERY_POINT.fileName(),
                end,
                Kind.HIGH_WATERMARK.fileName(),
                known.highWatermark()));
    return known.durableTo(known.stop() == KnownState.Stop.CLEAN ? end : 0);
  }

  private CorruptLogException conflict(HeardStart start) {
    Path folder = directory.folder();
    return new CorruptLogException(
        folder.resolveSibling(STARTS),
        0,
        ("%s begins at offset %d, expected %d, where %s begins: one of the two files is corrupt."
                + " Restore it, or run `tidelog repair --apply` to use the lower offset and then"
                + " repeat any record deletion (`tidelog topics delete-records`)")
            .formatted(
                folder.getFileName(),
                Math.max(start.saved(), start.firstLog()),
                start.epochs(),
                folder.resolve(LeaderEpochCheckpoint.FILE_NAME)));
  }

  private void report(HeardStart start, Consumer<String> warnings) {
    if (start.lacksLogs()) {
      warnings.accept(
          "%s: the first segment starts at offset %d, expected %d: %s"
              .formatted(
                  directory.folder(),
                  start.firstLog(),
                  start.missingFrom(),
                  LossReport.missing(start.missingFrom(), start.firstLog())));
    }
    if (start.ruling() != Ruling.AGREED) {
      warnings.accept(
          "%s begins at offset %d: %s says %s, %s says %s%s"
              .formatted(
                  directory.folder(),
                  start.start(),
                  STARTS,
                  start.saved() > 0 ? Long.toString(start.saved()) : "nothing",
                  LeaderEpochCheckpoint.FILE_NAME,
                  start.epochs() >= 0 ? Long.toString(start.epochs()) : "nothing",
                  advice(start)));
    }
  }

  private static String advice(HeardStart start) {
    if (start.deletedBelow() < start.start()) {
      return (". No segment was deleted. If you did not delete the records from %d to %d, stop the"
              + " broker, write the right log start offset to both checkpoints, and remove the .cut"
              + " suffix from the segment names")
          .formatted(start.deletedBelow(), start.start() - 1);
    }
    return start.mayShowDeleted()
        ? ". If you deleted records after that offset, delete them again (`tidelog topics delete-records`)"
        : "";
  }
}
