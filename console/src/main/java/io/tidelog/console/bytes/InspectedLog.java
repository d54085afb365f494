package io.tidelog.console.bytes;

import io.tidelog.console.backend.PartitionData;
import io.tidelog.console.bytes.InspectedSegment.Folder;
import io.tidelog.http.HttpException;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.readonly.Lookup;
import io.tidelog.storage.readonly.ReadOnlyPartition;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.SegmentInfo;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The segments and offsets of a partition at the start of a request.
 *
 * @param segments oldest first; at least one
 * @param offsets without a broker, the last stable offset and the high watermark are the log end
 *     offset here; {@link LogOverviews} looks for open transactions
 * @param live null without a broker
 * @param files null with a broker
 */
record InspectedLog(
    TopicPartition partition,
    LogSettings settings,
    Folder folder,
    List<InspectedSegment> segments,
    LogView.Offsets offsets,
    PartitionLog live,
    ReadOnlyPartition files) {

  static InspectedLog ofLive(PartitionLog log, Folder folder) {
    LogView.Offsets offsets = log.view().offsets(); // first, so that the segments hold them
    List<SegmentInfo> infos = log.segmentInfos();
    List<InspectedSegment> segments = new ArrayList<>(infos.size());
    for (SegmentInfo info : infos) {
      int next = segments.size() + 1;
      long end = next < infos.size() ? infos.get(next).baseOffset() : LogPart.OPEN;
      segments.add(
          new InspectedSegment(folder, info.baseOffset(), end, info.sizeBytes(), info, null));
    }
    return new InspectedLog(
        log.topicPartition(), log.settings(), folder, segments, offsets, log, null);
  }

  static InspectedLog ofFiles(PartitionData partition, Folder folder) throws IOException {
    ReadOnlyPartition files =
        partition
            .files()
            .orElseThrow(() ->
                HttpException.notFound("The directory of " + partition.id() + " has no segment."));
    List<InspectedSegment> segments =
        files.segments().stream()
            .map(one ->
                new InspectedSegment(
                    folder, one.baseOffset(), one.endOffset(), one.fileBytes(), null, one))
            .toList();
    long end = files.endOffset();
    LogView.Offsets offsets = new LogView.Offsets(files.startOffset(), end, end, end);
    return new InspectedLog(
        partition.id(), partition.settings(), folder, segments, offsets, null, files);
  }

  Lookup lookup() {
    Lookup.Limits limits =
        new Lookup.Limits(
            SegmentReader.MAX_SCAN_BYTES, BatchContents.MAX_BYTES, PartitionData.UNPACK_LIMITS);
    return new Lookup(
        live != null ? segments : files.segments(), offsets.start(), offsets.end(), limits);
  }

  /** The index of the last segment whose base offset is at most this; 0 if there is none. */
  int floor(long offset) {
    int low = 0;
    int high = segments.size() - 1;
    while (low < high) {
      int middle = (low + high + 1) >>> 1;
      if (segments.get(middle).baseOffset() <= offset) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }

  /** The segment with exactly this base offset. */
  InspectedSegment segment(long baseOffset) {
    InspectedSegment segment = segments.get(floor(baseOffset));
    if (segment.baseOffset() != baseOffset) {
      throw HttpException.notFound(
          "%s has no segment with base offset %d. Retention or compaction may have removed it."
              .formatted(partition, baseOffset));
    }
    return segment;
  }

  boolean isLast(InspectedSegment segment) {
    return segment.baseOffset() == segments.get(segments.size() - 1).baseOffset();
  }

  /** The offset after the last one that a segment may hold. */
  long endOf(InspectedSegment segment) {
    return isLast(segment)
        ? Math.max(segment.baseOffset(), offsets.end())
        : segments.get(floor(segment.baseOffset()) + 1).baseOffset();
  }
}
