package io.tidelog.storage.tools.explain;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.TimestampType;
import io.tidelog.record.UnpackLimits;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.readonly.ListedSegment;
import io.tidelog.storage.readonly.ReadOnlyPartition;
import io.tidelog.storage.scan.BatchWalk;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.segment.TimedSegment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** A segment read directly from its files, without an index. Not thread-safe. */
public final class SegmentOnDisk implements TimedSegment {
  private final ReadOnlyPartition reader;
  private final ListedSegment listed;
  private Headers headers;

  /**
   * The batch with the largest timestamp, the first if there are several.
   *
   * @param timestampMs that timestamp
   * @param offset of the first record that has it; of the batch's last one if its records cannot be
   *     read
   * @param position byte of the log at which the batch starts
   */
  public record Newest(long timestampMs, long offset, int position) {}

  /** The timestamps in the batch headers, and the position of the batch with the largest. */
  private static final class Headers {
    private boolean isEmpty = true;
    private long firstMs = RecordBatch.NO_TIMESTAMP;
    private long newestMs = RecordBatch.NO_TIMESTAMP;
    private int newestAt = -1;

    void add(int position, RecordBatch header) {
      if (isEmpty) {
        firstMs = header.maxTimestamp();
        isEmpty = false;
      }
      if (header.maxTimestamp() > newestMs) {
        newestMs = header.maxTimestamp();
        newestAt = position;
      }
    }
  }

  private SegmentOnDisk(ReadOnlyPartition reader, long baseOffset) {
    this.reader = reader;
    this.listed = reader.segmentOf(baseOffset);
  }

  /** The {@code .log} files of a partition, oldest first. */
  static List<SegmentOnDisk> allOf(ReadOnlyPartition log) {
    return log.files().logs().stream().map(base -> new SegmentOnDisk(log, base)).toList();
  }

  @Override
  public long baseOffset() {
    return listed.baseOffset();
  }

  @Override
  public int sizeBytes() {
    return listed.fileBytes();
  }

  @Override
  public long modifiedMs() throws IOException {
    return listed.disk().modifiedMs(listed.file());
  }

  @Override
  public long maxTimestamp() throws IOException {
    return headers().newestMs;
  }

  @Override
  public long firstTimestamp() throws IOException {
    return headers().firstMs;
  }

  /** One of its files. */
  public Path path(String suffix) {
    return reader.files().path(baseOffset(), suffix);
  }

  /** The record that is the newest; empty if no record has a timestamp. */
  Optional<Newest> newest() throws IOException {
    Headers found = headers();
    if (found.newestMs < 0) {
      return Optional.empty();
    }
    try (DiskFile log = listed.open()) {
      BatchWalk walk = BatchWalk.headers(log, found.newestAt, listed.sizeBytes());
      walk.next();
      return Optional.of(
          new Newest(found.newestMs, offsetOf(found.newestMs, walk), found.newestAt));
    }
  }

  private static long offsetOf(long timestampMs, BatchWalk walk) throws IOException {
    long last = walk.batch().lastOffset();
    if (walk.batch().timestampType() == TimestampType.LOG_APPEND_TIME) {
      return walk.batch().baseOffset();
    }
    try (KafkaCodecs codecs = KafkaCodecs.create()) {
      RecordCursor cursor = new RecordCursor(codecs);
      cursor.open(walk.soundBatch(), UnpackLimits.DEFAULT);
      while (cursor.next()) {
        if (cursor.timestamp() >= timestampMs) {
          return cursor.offset();
        }
      }
    } catch (CorruptLogException | InvalidBatchException unreadable) {
      // Fall back to the batch's last offset.
    }
    return last;
  }

  private Headers headers() throws IOException {
    if (headers == null) {
      Headers read = new Headers();
      reader
          .files()
          .forEachHeader(
              baseOffset(),
              (position, header) -> {
                if (position + (long) header.sizeBytes() <= listed.sizeBytes()) {
                  read.add(position, header);
                }
              });
      headers = read;
    }
    return headers;
  }
}
