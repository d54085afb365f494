package io.tidelog.storage.tools.repair;

import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.recovery.InterruptedSwaps;
import io.tidelog.storage.tools.repair.RepairStep.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Finishes an interrupted compaction as startup does. It runs first, because the segments that are
 * about to be replaced may look wrong.
 */
final class SwapRepair {
  private static final List<String> ENDINGS =
      List.of(SegmentFiles.SWAP, SegmentFiles.CLEANED, SegmentFiles.DELETED);

  private final Target target;

  SwapRepair(Target target) {
    this.target = target;
  }

  /** Whether the partition has any {@code .swap} files. */
  boolean isNeeded() throws IOException {
    return target.disk().list(target.folder()).stream()
        .anyMatch(name -> name.endsWith(SegmentFiles.SWAP));
  }

  /** Returns the step that completes or rolls back the swaps. */
  RepairStep step() throws IOException {
    List<Path> files =
        target.disk().list(target.folder()).stream()
            .filter(name -> ENDINGS.stream().anyMatch(name::endsWith))
            .map(target.folder()::resolve)
            .toList();
    return RepairStep.of(
        Kind.SETTLE_SWAP,
        target.folder(),
        "complete or roll back the interrupted compaction (.swap files), as startup does",
        quarantine -> {
          for (Path file : files) {
            quarantine.keep(file);
          }
          InterruptedSwaps.settle(target.setting());
        });
  }
}
