package io.tidelog.storage.recovery;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.epoch.LeaderEpochs;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.loss.LostRanges;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.segment.Extent;
import io.tidelog.storage.segment.Segment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/** Rebuilds the leader epochs from the batch headers if their file is missing or unreadable. */
final class EpochRecovery {
  private final LeaderEpochs epochs;
  private final State state;
  private final long knownFrom;
  private final Path path;
  private final Consumer<String> repairs;

  /** The result of reading the file. */
  private enum State {
    READ,
    MISSING,
    UNREADABLE
  }

  private EpochRecovery(LeaderEpochs epochs, State state, Path path, Consumer<String> repairs) {
    this.epochs = epochs;
    this.state = state;
    this.knownFrom = epochs.begin();
    this.path = path;
    this.repairs = repairs;
  }

  /** Reads the file, and reports it if it is corrupt. */
  static EpochRecovery open(PartitionDirectory directory, Consumer<String> repairs)
      throws IOException {
    LeaderEpochCheckpoint file = new LeaderEpochCheckpoint(directory.disk(), directory.folder());
    Path path = directory.folder().resolve(LeaderEpochCheckpoint.FILE_NAME);
    try {
      State state = directory.has(LeaderEpochCheckpoint.FILE_NAME) ? State.READ : State.MISSING;
      return new EpochRecovery(
          LeaderEpochs.of(file, directory.knownLeaderEpochs()), state, path, repairs);
    } catch (MalformedFileException damage) {
      repairs.accept(damage.getMessage());
      return new EpochRecovery(LeaderEpochs.lost(file), State.UNREADABLE, path, repairs);
    }
  }

  /** False if the epochs come only from the batches that are left. */
  boolean wasRead() {
    return state == State.READ;
  }

  /** Syncs a start offset that hides records: a killed process may have just overwritten it. */
  void syncStart(Disk disk, long firstBaseOffset) throws IOException {
    if (epochs.latest() >= 0 && knownFrom > firstBaseOffset) {
      try (DiskFile file = disk.open(path)) {
        file.sync();
      }
    }
  }

  LeaderEpochs epochs() {
    return epochs;
  }

  /**
   * Rebuilds lost epochs from all valid batches. A missing file is no loss if nothing was durable
   * or no batch has an epoch. The first epoch begins at the log start offset even if the first
   * batch is corrupt, because a mismatch between the two would count as corruption.
   */
  void complete(List<Segment> segments, OffsetRange log) throws IOException {
    if (state == State.MISSING && log.end() == 0) {
      return; // A new partition.
    }
    if (state == State.READ && !lacksFirst(segments.get(0), log)) {
      if (knownFrom <= log.start()) {
        epochs.reachBackTo(log.start()); // A corrupt batch epoch hides the earlier ones.
      }
      return;
    }
    long first = segments.get(0).baseOffset();
    int known = epochs.at(first);
    for (int i = 0; i < segments.size(); i++) {
      SoundWalk walk = walk(segments, i, log);
      while (walk.next()) {
        epochs.learn(walk.batch().leaderEpoch(), walk.batch().baseOffset());
      }
    }
    epochs.reachBackTo(log.start());
    if (state == State.READ) {
      repairs.accept(
          "%s has no epoch for offset %d; the leader epochs were rebuilt from the batches"
              .formatted(path, log.start()));
    }
    if (state == State.MISSING && epochs.at(first) != known) {
      repairs.accept(path + " is missing; the leader epochs were rebuilt from the batches");
    }
  }

  /**
   * Begins epoch 0 at the log start offset if no epoch is known, and either every batch is corrupt
   * or the last ones await a restore. Otherwise the next append would write the first entry, which
   * the next startup would take for a later log start offset. Reads up to the first valid batch.
   *
   * @param local the offsets of the local segments
   * @param logStart below those if the log has remote segments. They supply the true epochs, and a
   *     guess would contradict them.
   */
  void guessIfUnknown(List<Segment> segments, OffsetRange local, long logStart, LostRanges lost)
      throws IOException {
    if (epochs.latest() >= 0 || local.start() >= local.end() || logStart < local.start()) {
      return;
    }
    boolean awaitsTail = lost.restores() && MissingRanges.lacksTail(lost, local);
    if (awaitsTail || isAllCorrupt(segments, local)) {
      epochs.note(0, logStart);
      if (lost.isReplica()) {
        // So that no other replica truncates its copy because of the guess.
        lost.doubtEnd(local.end());
      }
    }
  }

  private static boolean isAllCorrupt(List<Segment> segments, OffsetRange log) throws IOException {
    if (segments.stream().allMatch(segment -> segment.batches().damage().isEmpty())) {
      return false;
    }
    for (int i = 0; i < segments.size(); i++) {
      if (walk(segments, i, log).next()) {
        return false;
      }
    }
    return true;
  }

  private static SoundWalk walk(List<Segment> segments, int i, OffsetRange log) throws IOException {
    Segment segment = segments.get(i);
    long next = i + 1 < segments.size() ? segments.get(i + 1).baseOffset() : log.end();
    return segment.batches().walkFrom(segment.baseOffset(), new Extent(segment.sizeBytes(), next));
  }

  /** Whether batches at the start have an epoch that the file does not have. */
  private boolean lacksFirst(Segment segment, OffsetRange log) throws IOException {
    if (knownFrom <= log.start()) {
      return false;
    }
    SoundWalk walk =
        segment.batches().walkFrom(log.start(), new Extent(segment.sizeBytes(), log.end()));
    return walk.next() && walk.batch().baseOffset() < knownFrom && walk.batch().leaderEpoch() >= 0;
  }
}
