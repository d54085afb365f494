package io.tidelog.storage.tools.repair;

import io.tidelog.storage.checkpoint.LossTimes;
import io.tidelog.storage.checkpoint.LostOffsets;
import io.tidelog.storage.checkpoint.LostRange;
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
        acceptsMissing
            ? read(SideFile.MISSING.in(target.disk(), target.folder())).stream()
                .map(LostOffsetsRepair::range)
                .toList()
            : List.of();
    if (notCompacted.isEmpty() && missing.isEmpty()) {
      return Optional.empty();
    }
    List<LostRange> known = read(new LostOffsets(target.disk(), target.folder()));
    List<LostRange> fresh = new ArrayList<>();
    NavigableSet<Long> bases = target.files().logs();
    if (!bases.isEmpty() && bases.first() > 0) {
      fresh.addAll(overlap(new LostRange(0, bases.first()), missing));
    }
    gaps().forEach(gap -> fresh.addAll(overlap(gap, OffsetRanges.of(notCompacted).plus(missing))));
    return record(known, fresh);
  }

  private Optional<RepairStep> record(List<LostRange> known, List<LostRange> found) {
    List<LostRange> fresh =
        found.stream().filter(gap -> known.stream().noneMatch(old -> covers(old, gap))).toList();
    if (fresh.isEmpty()) {
      return Optional.empty();
    }
    List<OffsetRange> earlier = known.stream().map(LostOffsetsRepair::range).toList();
    OffsetRanges lost =
        OffsetRanges.of(fresh.stream().map(LostOffsetsRepair::range).toList()).minus(earlier);
    String ranges =
        fresh.stream().map(gap -> range(gap).describe()).collect(Collectors.joining(", "));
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
    List<LostRange> known = read(new LostOffsets(target.disk(), target.folder()));
    List<LostRange> fresh =
        OffsetRanges.of(others.stream().flatMap(step -> step.lost().stream()).toList()).stream()
            .map(lost -> new LostRange(lost.start(), lost.end()))
            .toList();
    return record(known, fresh).map(step -> step.withLost(List.of()));
  }

  private static OffsetRange range(LostRange lost) {
    return new OffsetRange(lost.start(), lost.end());
  }

  private static List<LostRange> overlap(LostRange gap, List<OffsetRange> ranges) {
    return OffsetRanges.of(gap.start(), gap.end()).intersect(ranges).stream()
        .map(range -> new LostRange(range.start(), range.end()))
        .toList();
  }

  private static boolean covers(LostRange outer, LostRange inner) {
    return outer.start() <= inner.start() && outer.end() >= inner.end();
  }

  private void write(List<LostRange> known, List<LostRange> fresh, Quarantine quarantine)
      throws IOException {
    quarantine.keep(file);
    List<LostRange> all = new ArrayList<>(known);
    all.removeIf(old -> fresh.stream().anyMatch(gap -> covers(gap, old)));
    all.addAll(fresh);
    all.sort(Comparator.comparingLong(LostRange::start));
    // Times first: once the ranges are recorded, no later run repeats this step.
    new LossTimes(target.disk(), target.folder()).add(fresh, clock.instant());
    new LostOffsets(target.disk(), target.folder()).write(all);
  }

  private static List<LostRange> read(LostOffsets file) throws IOException {
    try {
      return file.read();
    } catch (MalformedFileException corrupt) {
      return List.of();
    }
  }

  private List<LostRange> gaps() throws IOException {
    List<LostRange> gaps = new ArrayList<>();
    PartitionDirectory files = target.files();
    NavigableSet<Long> bases = files.logs();
    for (long base : bases) {
      long end = files.endOffset(base);
      Long next = bases.higher(base);
      if (next != null && end < next) {
        gaps.add(new LostRange(end, next));
      }
    }
    return gaps;
  }
}
