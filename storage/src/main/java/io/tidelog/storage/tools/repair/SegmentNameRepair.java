package io.tidelog.storage.tools.repair;

import io.tidelog.disk.DiskFile;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.recovery.PartitionDirectory;
import io.tidelog.storage.recovery.SegmentScan;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.tools.repair.RepairStep.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Detects a misnamed segment: its first batches are valid and consecutive, but cannot begin at the
 * offset in its name.
 */
final class SegmentNameRepair {
  private final Target target;
  private final PartitionDirectory files;
  private final NavigableSet<Long> bases;
  private final long base;

  /**
   * @param files the partition's files
   * @param base the offset in the segment's name
   */
  SegmentNameRepair(Target target, PartitionDirectory files, long base) {
    this.target = target;
    this.files = files;
    this.bases = files.logs();
    this.base = base;
  }

  /**
   * The offsets according to the segment's batches.
   *
   * @param first the base offset of the first batch
   * @param end the offset after the last batch
   * @param isWhole whether the segment holds only valid batches
   */
  private record Found(long first, long end, boolean isWhole) {}

  /** Whether the batches at its start belong elsewhere. */
  boolean isWrong(SegmentScan contents) throws IOException {
    Long before = bases.lower(base);
    boolean cannotBeginHere =
        !contents.damage().isEmpty() && contents.damage().get(0).part().from() == 0
            || before != null && files.endOffset(before) > base;
    return cannotBeginHere && found().isPresent();
  }

  /** The step that gives it the right name; empty if that place is taken or uncertain. */
  Optional<RepairStep> rename() throws IOException {
    Found found = found().orElseThrow();
    Long before = without(bases.headSet(found.first, true)).floor(found.first);
    Long after = without(bases).higher(found.first);
    boolean fits =
        found.isWhole
            && (before == null || (before < found.first && files.endOffset(before) == found.first))
            && (after == null || found.end <= after);
    if (!fits) {
      return Optional.empty();
    }
    Path right = target.path(found.first, SegmentFiles.LOG);
    return Optional.of(
        RepairStep.of(
            Kind.RENAME_LOG,
            target.path(base, SegmentFiles.LOG),
            "rename the segment to %s: its first batch has offset %d"
                .formatted(right.getFileName(), found.first),
            quarantine -> {
              for (String suffix : SegmentFiles.DATA_SUFFIXES) {
                Path cache = target.path(base, suffix);
                if (!suffix.equals(SegmentFiles.LOG)) {
                  quarantine.keep(cache);
                  target.remove(cache);
                }
              }
              target.disk().rename(target.path(base, SegmentFiles.LOG), right);
              target.disk().syncDirectory(target.folder());
            }));
  }

  private NavigableSet<Long> without(NavigableSet<Long> some) {
    NavigableSet<Long> others = new TreeSet<>(some);
    others.remove(base);
    return others;
  }

  /** The CRC does not cover the base offset, so it takes two batches. */
  private Optional<Found> found() throws IOException {
    List<DamagedStretch> damage = new ArrayList<>();
    try (DiskFile log = target.disk().openReadOnly(target.path(base, SegmentFiles.LOG))) {
      LogPart all =
          new LogPart(0, Math.toIntExact(log.sizeBytes()), LogPart.AS_FOUND, LogPart.OPEN);
      SoundWalk walk =
          SoundWalk.over(log, new SoundWalk.Reading(all, SoundWalk.Trust.NONE, damage::add));
      if (!walk.next() || walk.position() > 0 || walk.batch().baseOffset() == base) {
        return Optional.empty();
      }
      long first = walk.batch().baseOffset();
      long end = walk.batch().nextOffset();
      int firstEnd = walk.end();
      if (!walk.next() || walk.position() != firstEnd || walk.batch().baseOffset() != end) {
        return Optional.empty();
      }
      do {
        end = walk.batch().nextOffset();
      } while (walk.next());
      return Optional.of(new Found(first, end, damage.isEmpty()));
    }
  }
}
