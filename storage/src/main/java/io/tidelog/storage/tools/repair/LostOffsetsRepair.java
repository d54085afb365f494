package io.tidelog.storage.tools.repair;

import io.tidelog.storage.checkpoint.LossTimes;
import io.tidelog.storage.checkpoint.LostOffsets;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.SideFile;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.recovery.PartitionDirectory;
import io.tidelog.storage.tools.repair.RepairStep.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Records the gaps between a partition's segments as lost, so that a later check can distinguish
 * them from a new loss.
 */
final class LostOffsetsRepair {
  private final Target target;
  private final InstantSource clock;
  private final Path file;

  LostOffsetsRepair(Target target, InstantSource clock) {
    this.target = target;
    this.clock = clock;
    this.file = target.folder().resolve(LostOffsets.FILE_NAME);
  }

  /**
   * The step that records new gaps; empty if there are none.
   *
   * @param notCompacted only the parts of gaps inside these ranges are recorded
   * @param acceptsMissing whether to add what the broker has found missing and the log still lacks
   */
  Optional<RepairStep> step(List<OffsetRange> notCompacted, boolean acceptsMissing)
      throws IOException {
    List<OffsetRange> missing =
        acceptsMissing ? read(SideFile.MISSING.in(target.disk(), target.folder())) : List.of();
    if (notCompacted.isEmpty() && missing.isEmpty()) {
      return Optional.empty();
    }
    List<OffsetRange> known = read(new LostOffsets(target.disk(), target.folder()));
    List<OffsetRange> fresh = new ArrayList<>();
    NavigableSet<Long> bases = target.files().logs();
    if (!bases.isEmpty() && bases.first() > 0) {
      fresh.addAll(overlap(new OffsetRange(0, bases.first()), missing));
    }
    gaps().forEach(gap -> fresh.addAll(overlap(gap, OffsetRanges.of(notCompacted).plus(missing))));
    return record(known, fresh);
  }

  private Optional<RepairStep> record(List<OffsetRange> known, List<OffsetRange> found) {
    List<OffsetRange> fresh =
        found.stream().filter(gap -> known.stream().noneMatch(old -> covers(old, gap))).toList();
    if (fresh.isEmpty()) {
      return Optional.empty();
    }
    OffsetRanges lost = OffsetRanges.of(fresh).minus(known);
    String ranges = fresh.stream().map(OffsetRange::describe).collect(Collectors.joining(", "));
    return Optional.of(
        new RepairStep(
            Kind.NOTE_LOSS,
            file,
            "record %s as lost".formatted(ranges),
            lost,
            quarantine -> write(known, fresh, quarantine)));
  }

  /**
   * The step that records the losses of other steps before they run. Afterwards the gaps in a
   * compacted log could be compaction's.
   */
  Optional<RepairStep> stepBefore(List<RepairStep> others) throws IOException {
    List<OffsetRange> known = read(new LostOffsets(target.disk(), target.folder()));
    List<OffsetRange> fresh =
        OffsetRanges.of(others.stream().flatMap(step -> step.lost().stream()).toList()).stream()
            .toList();
    return record(known, fresh).map(step -> step.withLost(List.of()));
  }

  private static List<OffsetRange> overlap(OffsetRange gap, List<OffsetRange> ranges) {
    return OffsetRanges.of(gap.start(), gap.end()).intersect(ranges).stream().toList();
  }

  private static boolean covers(OffsetRange outer, OffsetRange inner) {
    return outer.start() <= inner.start() && outer.end() >= inner.end();
  }

  private void write(List<OffsetRange> known, List<OffsetRange> fresh, Quarantine quarantine)
      throws IOException {
    quarantine.keep(file);
    List<OffsetRange> all = new ArrayList<>(known);
    all.removeIf(old -> fresh.stream().anyMatch(gap -> covers(gap, old)));
    all.addAll(fresh);
    all.sort(Comparator.comparingLong(OffsetRange::start));
    // Times first: once the ranges are recorded, no later run repeats this step.
    new LossTimes(target.disk(), target.folder()).add(fresh, clock.instant());
    new LostOffsets(target.disk(), target.folder()).write(all);
  }

  private static List<OffsetRange> read(LostOffsets file) throws IOException {
    try {
      return file.read();
    } catch (MalformedFileException corrupt) {
      return List.of();
    }
  }

  private List<OffsetRange> gaps() throws IOException {
    List<OffsetRange> gaps = new ArrayList<>();
    PartitionDirectory files = target.files();
    NavigableSet<Long> bases = files.logs();
    for (long base : bases) {
      long end = files.endOffset(base);
      Long next = bases.higher(base);
      if (next != null && end < next) {
        gaps.add(new OffsetRange(end, next));
      }
    }
    return gaps;
  }
}
