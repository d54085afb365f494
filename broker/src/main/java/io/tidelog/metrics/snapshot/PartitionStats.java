package io.tidelog.metrics.snapshot;

import io.tidelog.replica.Partition;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.SegmentInfo;
import java.util.List;

/**
 * The offsets and size of a partition.
 *
 * @param sizeBytes of its {@code .log} files
 * @param corruptRanges those that fetches, compaction or the scrub have found since startup
 * @param isOffline whether a disk failure has closed its log
 */
public record PartitionStats(
    int index,
    long startOffset,
    long lastStableOffset,
    long highWatermark,
    long sizeBytes,
    int segments,
    int corruptRanges,
    boolean isOffline,
    boolean isLeader) {

  static PartitionStats of(Partition partition, boolean isOffline) {
    LogView view = partition.log().view();
    List<SegmentInfo> segments = partition.log().segmentInfos();
    long sizeBytes = 0;
    int corruptRanges = 0;
    for (SegmentInfo segment : segments) {
      sizeBytes += segment.sizeBytes();
      corruptRanges += segment.knownCorruptRanges();
    }
    return new PartitionStats(
        partition.index(),
        view.start(),
        view.stable(),
        view.highWatermark(),
        sizeBytes,
        segments.size(),
        corruptRanges,
        isOffline,
        partition.isLeader());
  }
}
