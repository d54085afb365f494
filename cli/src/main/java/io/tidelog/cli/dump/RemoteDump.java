package io.tidelog.cli.dump;

import io.tidelog.cli.terminal.Row;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.tiered.metadata.RemoteSegment;
import io.tidelog.tiered.metadata.RemoteSegments;
import java.nio.file.Path;
import java.time.Instant;

/** Lists the remote segments of a partition, each with the file name under which it is dumped. */
final class RemoteDump {
  private RemoteDump() {}

  static FileDump of(RemoteSegments segments, Path directory) {
    return rows -> segments.all().forEach(segment -> rows.row(row(segment, directory)));
  }

  private static Row row(RemoteSegment segment, Path directory) {
    return Row.of("remoteSegment")
        .with("id", segment.idText())
        .with("state", segment.stateName())
        .with("baseOffset", segment.startOffset())
        .with("lastOffset", segment.endOffset())
        .with("bytes", segment.sizeBytes())
        .with("firstLeaderEpoch", segment.firstEpoch())
        .with("lastLeaderEpoch", segment.lastEpoch())
        .with("maxTimestamp", Instant.ofEpochMilli(segment.maxTimestampMs()))
        .with(
            "file",
            SegmentFiles.path(directory, segment.startOffset(), SegmentFiles.LOG).toString());
  }
}
