package io.tidelog.cli.verify;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Set;

/** What to do about lost records on a node of a cluster, where another replica may have them. */
public final class ReplicaAdvice {
  /** A sentence without its full stop. */
  public static final String TEXT =
      "this is a replica, so start the node instead of repairing it: it restores lost offsets from another replica when startup, a read or the scrub finds them. To have them found at once, open the records in its console. If no replica has them, run tidelog cluster give-up";

  private static final Set<FindingKind> OF_LOST_RECORDS =
      EnumSet.of(
          FindingKind.BATCH_DAMAGED,
          FindingKind.UNSYNCED_DAMAGE,
          FindingKind.OFFSETS_MISSING,
          FindingKind.LOG_MISSING,
          FindingKind.FOLDER_MISSING,
          FindingKind.END_MISSING);

  private ReplicaAdvice() {}

  /** The advice for a finding, on a replica or elsewhere. */
  static String of(Disk disk, Finding finding) {
    return OF_LOST_RECORDS.contains(finding.kind()) && isOfReplica(disk, finding.file())
        ? TEXT
        : finding.kind().advice();
  }

  /** The file is a partition directory, or is in one. */
  private static boolean isOfReplica(Disk disk, Path file) {
    Path path = file.toAbsolutePath().normalize();
    Path partition = isPartition(path) ? path : path.getParent();
    return isPartition(partition) && MetaProperties.isInCluster(disk, partition.getParent());
  }

  /** The metadata log is not healed. */
  private static boolean isPartition(Path path) {
    return PartitionFolder.parse(String.valueOf(path.getFileName()))
        .filter(name -> !name.partition().equals(TopicPartition.METADATA))
        .isPresent();
  }
}
