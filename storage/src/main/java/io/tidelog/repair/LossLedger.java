package io.tidelog.repair;

import io.tidelog.checkpoint.PartitionFolder;
import io.tidelog.producer.OffsetRange;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The offsets that one repair gives up, by partition directory. Several steps can deal with the
 * same gap; only the first one reports it, so the steps add up to the total.
 */
final class LossLedger {
  private final Map<Path, List<OffsetRange>> lost = new TreeMap<>();

  /** Adds a step's offsets, and returns the step with only those that are new. */
  RepairStep add(RepairStep step) {
    if (step.lost().isEmpty()) {
      return step;
    }
    Path partition = partitionOf(step.file());
    List<OffsetRange> fresh = new ArrayList<>();
    for (OffsetRange range : step.lost()) {
      List<OffsetRange> known = lost.getOrDefault(partition, List.of());
      List<OffsetRange> added = subtract(range, known);
      if (!added.isEmpty()) {
        fresh.addAll(added);
        added.addAll(known);
        lost.put(partition, merge(added));
      }
    }
    return step.withLost(fresh);
  }

  /** Sorted ranges that neither touch nor overlap. */
  Map<Path, List<OffsetRange>> byPartition() {
    return lost;
  }

  static Path partitionOf(Path file) {
    return PartitionFolder.parse(String.valueOf(file.getFileName())).isPresent()
        ? file
        : file.getParent();
  }

  /** The parts of a range outside some other, sorted ranges. */
  static List<OffsetRange> subtract(OffsetRange range, List<OffsetRange> others) {
    List<OffsetRange> rest = new ArrayList<>();
    long from = range.start();
    for (OffsetRange other : others) {
      long to = Math.min(other.start(), range.end());
      if (from < to) {
        rest.add(new OffsetRange(from, to));
      }
      from = Math.max(from, other.end());
    }
    if (from < range.end()) {
      rest.add(new OffsetRange(from, range.end()));
    }
    return rest;
  }

  private static List<OffsetRange> merge(List<OffsetRange> ranges) {
    ranges.sort(Comparator.comparingLong(OffsetRange::start));
    List<OffsetRange> merged = new ArrayList<>();
    for (OffsetRange range : ranges) {
      int last = merged.size() - 1;
      if (last >= 0 && merged.get(last).end() == range.start()) {
        merged.set(last, new OffsetRange(merged.get(last).start(), range.end()));
      } else {
        merged.add(range);
      }
    }
    return merged;
  }
}
