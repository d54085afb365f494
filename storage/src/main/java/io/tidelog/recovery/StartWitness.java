package io.tidelog.recovery;

import io.tidelog.checkpoint.EpochEntry;
import io.tidelog.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.checkpoint.MalformedFileException;
import io.tidelog.disk.Disk;
import io.tidelog.recovery.HeardStart.Ruling;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * Finds out where a log begins. Three things tell: a line in the data directory's checkpoint, the
 * first of the partition's leader epochs, which begins there too, and the name of the first log.
 *
 * <p>A number that the log has not reached is wrong. Of two possible ones the lower decides, so
 * that no records are hidden; but after a crash the epochs may be ahead: Kafka writes the
 * checkpoint up to a minute later. Batches are looked at only where the numbers differ.
 */
public final class StartWitness {
  private final KnownState known;
  private final HeldBatches held;
  private final List<EpochEntry> epochs;

  private StartWitness(KnownState known, HeldBatches held, List<EpochEntry> epochs) {
    this.known = known;
    this.held = held;
    this.epochs = epochs;
  }

  /**
   * Asks what lies in a partition's folder.
   *
   * @param known what the checkpoints say
   */
  public static HeardStart hear(Disk disk, Path folder, KnownState known) throws IOException {
    return hear(Listing.of(disk, folder), known);
  }

  static HeardStart hear(Listing listing, KnownState known) throws IOException {
    List<EpochEntry> epochs = epochs(listing.disk(), listing.folder());
    return new StartWitness(known, new HeldBatches(listing), epochs).hear();
  }

  private static List<EpochEntry> epochs(Disk disk, Path folder) throws IOException {
    try {
      return new LeaderEpochCheckpoint(disk, folder).read();
    } catch (MalformedFileException toldByWhoUsesThem) {
      return List.of();
    }
  }

  private HeardStart hear() throws IOException {
    if (held.logs().isEmpty()) {
      long saved = Math.max(0, known.start());
      return new HeardStart(Ruling.AGREED, saved, saved, saved, KnownState.UNKNOWN, saved);
    }
    long first = held.logs().first();
    long said = Math.max(known.start(), first);
    OptionalLong witnessed = witnessed(said);
    long other = witnessed.orElse(said);
    if (witnessed.isPresent() && other == said) {
      return heard(Ruling.AGREED, said, said);
    }
    boolean isSaid = known.start() >= 0 && !known.isUnnamed();
    long low = isSaid ? Math.min(said, other) : other;
    long high = Math.max(said, other);
    if (!reaches(low)) {
      return heard(Ruling.UNKNOWN, first, first);
    }
    if (low == high) {
      Ruling alone = witnessed.isPresent() ? Ruling.DECIDED : Ruling.UNKNOWN;
      boolean isUsual = isSaid || known.isUnnamed() || known.recoveryPoint() <= first;
      return heard(isUsual ? Ruling.AGREED : alone, low, low);
    }
    if (!reaches(high)) {
      return heard(Ruling.DECIDED, low, low);
    }
    boolean isLate = known.stop() != KnownState.Stop.CLEAN && other == high;
    return heard(Ruling.CONTRADICTED, isLate ? high : low, low);
  }

  private HeardStart heard(Ruling ruling, long start, long deletedBelow) {
    long begin = epochs.isEmpty() ? KnownState.UNKNOWN : epochs.get(0).startOffset();
    return new HeardStart(ruling, start, deletedBelow, known.start(), begin, held.logs().first());
  }

  /**
   * Where the epochs say that the log begins. Empty if they do not know of its first records: these
   * may be older than epochs, or their lines are lost, so that another epoch is in force before.
   */
  private OptionalLong witnessed(long said) throws IOException {
    if (epochs.isEmpty()) {
      return OptionalLong.empty();
    }
    EpochEntry first = epochs.get(0);
    if (first.startOffset() <= said) {
      return OptionalLong.of(Math.max(first.startOffset(), held.logs().first()));
    }
    OptionalInt before = held.epochBefore(first.startOffset());
    boolean isKnown =
        before.isPresent()
            && before.getAsInt() >= 0
            && (known.start() >= 0
                ? before.getAsInt() == first.epoch()
                : before.getAsInt() <= first.epoch());
    return isKnown ? OptionalLong.of(first.startOffset()) : OptionalLong.empty();
  }

  private boolean reaches(long offset) throws IOException {
    return offset <= Math.max(known.recoveryPoint(), known.highWatermark()) || offset <= held.end();
  }
}
