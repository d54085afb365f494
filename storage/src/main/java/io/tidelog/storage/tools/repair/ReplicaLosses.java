package io.tidelog.storage.tools.repair;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.CleanShutdownMarker;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.loss.LostRanges;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Keeps the evidence of what a node of a cluster has lost. A repair makes the files valid, and the
 * node would then claim to have all records. So <b>each loss is recorded before its repair step
 * runs</b>, and the node fetches those offsets from another replica.
 */
record ReplicaLosses(Disk disk, Path directory) {

  void recordBefore(RepairStep step) throws IOException {
    registerAsUnclean();
    if (step.kind() == RepairStep.Kind.REWRITE_CHECKPOINT) {
      keepHighWatermarks();
    }
    boolean losesEnd = step.hasUnknownLoss() || step.kind() == RepairStep.Kind.GO_ON_AT;
    if (losesEnd || !step.lost().isEmpty()) {
      record(LossLedger.partitionOf(step.file()), step.lost(), losesEnd);
    }
  }

  /** Without its broker epoch, the controller no longer counts the node as eligible to lead. */
  private void registerAsUnclean() throws IOException {
    CleanShutdownMarker marker = new CleanShutdownMarker(disk, directory);
    if (marker.brokerEpoch().orElse(-1) >= 0) {
      marker.write(-1);
    }
    CleanShutdownMarker fsyncMarker = CleanShutdownMarker.ofFsyncMode(disk, directory);
    if (fsyncMarker.exists()) {
      fsyncMarker.remove();
    }
  }

  /** After a crash, a high watermark past the log end shows that committed records are gone. */
  private void keepHighWatermarks() throws IOException {
    if (new CleanShutdownMarker(disk, directory).exists()) {
      return;
    }
    Map<TopicPartition, Long> committed;
    try {
      committed =
          new OffsetCheckpoint(disk, directory, OffsetCheckpoint.Kind.HIGH_WATERMARK).read();
    } catch (MalformedFileException provesNothing) {
      return;
    }
    for (Map.Entry<TopicPartition, Path> live : PartitionFolder.live(disk, directory).entrySet()) {
      Target target =
          new Target(
              disk,
              live.getKey(),
              live.getValue(),
              LogSettings.DEFAULTS.indexIntervalBytes(),
              false);
      if (UnreadableFiles.in(target, List.of()).isEmpty()
          && committed.getOrDefault(live.getKey(), 0L) > target.end()) {
        record(live.getValue(), List.of(), /* losesEnd= */ true);
      }
    }
  }

  private void record(Path partition, List<OffsetRange> ranges, boolean losesEnd)
      throws IOException {
    if (PartitionFolder.parse(String.valueOf(partition.getFileName()))
        .filter(name -> !name.partition().equals(TopicPartition.METADATA))
        .isEmpty()) {
      return;
    }
    disk.createDirectories(partition);
    disk.syncDirectory(directory);
    LostRanges lost =
        LostRanges.open(
            disk,
            partition,
            disk.list(partition),
            /* isReplica= */ true,
            replacedAsAtStartup -> {});
    for (OffsetRange range : ranges) {
      lost.willMiss(range.start(), range.end());
    }
    if (losesEnd) {
      lost.willMissEnd();
    }
  }
}
