package io.tidelog.storage.tools.repair;

import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import java.nio.file.Path;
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
    OffsetRanges fresh =
        OffsetRanges.of(step.lost()).minus(lost.getOrDefault(partition, List.of()));
    if (!fresh.isEmpty()) {
      lost.merge(partition, fresh, (known, added) -> fresh.plus(known));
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
}
