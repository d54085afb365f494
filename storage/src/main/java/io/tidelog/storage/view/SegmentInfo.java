package io.tidelog.storage.view;

import io.tidelog.storage.segment.IndexView;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.segment.TimedSegment;
import java.io.IOException;
import java.nio.file.Path;

/** Read-only access to a segment of a live log. Size and timestamps follow later appends. */
public final class SegmentInfo implements TimedSegment {
  private final Segment segment;

  public SegmentInfo(Segment segment) {
    this.segment = segment;
  }

  @Override
  public long baseOffset() {
    return segment.baseOffset();
  }

  @Override
  public int sizeBytes() {
    return segment.sizeBytes();
  }

  @Override
  public long firstTimestamp() throws IOException {
    return segment.firstTimestamp();
  }

  @Override
  public long maxTimestamp() throws IOException {
    return segment.maxTimestamp();
  }

  @Override
  public long indexedMaxTimestamp() throws IOException {
    return segment.indexedMaxTimestamp();
  }

  @Override
  public long modifiedMs() throws IOException {
    return segment.modifiedMs();
  }

  /** The number of corrupt ranges that reads have found since the segment was opened. */
  public int knownCorruptRanges() {
    return segment.batches().damage().size();
  }

  /** Its indexes as the log searches them. */
  public IndexView indexView() throws IOException {
    return segment.indexView();
  }

  /** The segment's file with this suffix, such as {@code .log}. */
  public Path path(String suffix) {
    return segment.path(suffix);
  }

  @Override
  public String toString() {
    return segment.toString();
  }
}
