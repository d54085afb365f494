package io.tidelog.cli.repair;

import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.tools.repair.Repair;
import io.tidelog.storage.tools.repair.RepairStep;
import io.tidelog.storage.tools.verify.Finding;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Prints what a repair would do or did. */
interface RepairOutput {

  /** Prints the plan for one directory. */
  void planned(Path directory, Repair.Plan plan, Path quarantine);

  /** Called before a step runs. */
  default void running(RepairStep step) {}

  /** Called if a repair fails; the last of these steps did not finish. */
  default void interrupted(Path directory, List<RepairStep> started) {}

  /** Prints the result for one directory: the steps that ran, and what is left. */
  void applied(Path directory, Repair.Plan done, Repair.Plan left, Path quarantine);

  /** The stable code of a step, such as {@code cut-tail}. */
  static String code(RepairStep step) {
    return step.kind().name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** What to do about a finding that no step fixes; running repair again would not help. */
  static String advice(Finding finding) {
    String advice = finding.kind().advice();
    return advice.contains("tidelog repair")
        ? "restore the file from a backup or a replica"
        : advice;
  }

  /** Inclusive ranges, such as {@code 3, 7 to 9}. */
  static String text(List<OffsetRange> ranges) {
    return ranges.stream()
        .map(range ->
            range.end() - range.start() == 1
                ? Long.toString(range.start())
                : range.start() + " to " + (range.end() - 1))
        .collect(Collectors.joining(", "));
  }

  /** Counts offsets, so it includes transaction markers and records that compaction removed. */
  static long records(List<OffsetRange> ranges) {
    return ranges.stream().mapToLong(range -> range.end() - range.start()).sum();
  }

  /** The total over all partitions. */
  static long lostRecords(Repair.Plan plan) {
    return plan.lostOffsets().values().stream().mapToLong(RepairOutput::records).sum();
  }
}
