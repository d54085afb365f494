package io.tidelog.storage.tools.repair;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.tools.repair.RepairStep.Kind;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The metadata log is repaired like any other log unless that would drop a record. Its records
 * depend on earlier ones, so in that case it is rebuilt from what can be read.
 */
final class MetadataRepair {
  private static final Set<FindingKind> LOST =
      EnumSet.of(
          FindingKind.METADATA_LOST,
          FindingKind.METADATA_SNAPSHOT_DAMAGED,
          FindingKind.TOPIC_UNKNOWN);
  private static final Set<Kind> LEAVING_OUT =
      EnumSet.of(Kind.BRACKET, Kind.REMOVE_LOG, Kind.GO_ON_AT, Kind.NOTE_LOSS);
  private static final Set<Kind> LOSSLESS = EnumSet.of(Kind.RENAME_LOG, Kind.MEND_HEADER);

  private final Optional<MetadataRenewal> renewal;

  /**
   * @param renewal rebuilds the log; without it the log stays unchanged
   */
  MetadataRepair(Optional<MetadataRenewal> renewal) {
    this.renewal = renewal;
  }

  /**
   * Returns the steps for the metadata log.
   *
   * @param usual the steps that an ordinary partition would get
   * @param findings all findings in the data directory
   */
  List<RepairStep> steps(Target log, List<RepairStep> usual, List<Finding> findings)
      throws IOException {
    // A rebuilt log would differ from the quorum's. A node without one fetches it again.
    if (MetaProperties.isInCluster(log.disk(), log.folder().toAbsolutePath().getParent())) {
      return List.of();
    }
    boolean isSomethingLost =
        findings.stream().anyMatch(finding -> LOST.contains(finding.kind()))
            || usual.stream().anyMatch(step -> LEAVING_OUT.contains(step.kind()));
    if (!isSomethingLost) {
      return usual;
    }
    List<RepairStep> lossless =
        usual.stream().filter(step -> LOSSLESS.contains(step.kind())).toList();
    return lossless.isEmpty() && renewal.isPresent()
        ? List.of(renewal.get().plan(log.disk(), log.folder()))
        : lossless;
  }

  /** Recreates the missing directory; the next round rebuilds the log in it. */
  static RepairStep folder(Disk disk, Path missing, Checkpoints checkpoints) {
    return new RepairStep(
        Kind.RENEW_METADATA,
        missing,
        "recreate the metadata log directory, to rebuild it from the partition directories; topic configs are lost",
        List.of(checkpoints.missing(TopicPartition.METADATA)),
        quarantine -> {
          PartitionFolder.create(disk, missing);
          disk.syncDirectory(missing.getParent());
        });
  }
}
