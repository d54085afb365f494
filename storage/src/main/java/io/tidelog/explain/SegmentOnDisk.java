package io.tidelog.explain;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.TimestampType;
import io.tidelog.record.UnpackLimits;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.recovery.PartitionDirectory;
import io.tidelog.segment.BatchWalk;
import io.tidelog.segment.CorruptLogException;
import io.tidelog.segment.LegacyBatch;
import io.tidelog.segment.LogPart;
import io.tidelog.segment.SegmentFiles;
import io.tidelog.segment.SegmentInspector;
import io.tidelog.segment.TimedSegment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** A segment read directly from its files, without an index. Not thread-safe. */
public final class SegmentOnDisk implements TimedSegment {
  private final PartitionDirectory directory;
  private final long baseOffset;
  private final long endOffset;
  private final int sizeBytes;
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

  SegmentOnDisk(PartitionDirectory directory, long baseOffset, long endOffset) throws IOException {
    this.directory = directory;
    this.baseOffset = baseOffset;
    this.endOffset = endOffset;
    long bytes = directory.disk().sizeBytes(directory.path(baseOffset, SegmentFiles.LOG));
    this.sizeBytes = (int) Math.min(bytes, Integer.MAX_VALUE);
  }

  @Override
  public long baseOffset() {
    return baseOffset;
  }

  @Override
  public int sizeBytes() {
    return sizeBytes;
  }

  PartitionDirectory directory() {
    return directory;
  }

  Disk disk() {
    return directory.disk();
  }

  @Override
  public long modifiedMs() throws IOException {
    return disk().modifiedMs(path(SegmentFiles.LOG));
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
    return directory.path(baseOffset, suffix);
  }

  /** Its log, open for reading. */
  DiskFile openLog() throws IOException {
    return disk().openReadOnly(path(SegmentFiles.LOG));
  }

  /** The base offset of the next segment; for the active one, the offset after its last batch. */
  long endOffset() {
    return endOffset;
  }

  /** Whether a valid message in format 0 or 1 starts at a position. */
  boolean isLegacyAt(int position) throws IOException {
    try (DiskFile log = openLog()) {
      return LegacyBatch.at(log, position, sizeBytes) != null;
    }
  }

  /**
   * Whether a valid range with messages in format 0 or 1 covers an offset. Reads the whole file.
   */
  boolean hasLegacyRecord(long offset) throws IOException {
    return directory.scan(baseOffset).runs().stream()
        .anyMatch(run -> run.isLegacy() && run.baseOffset() <= offset && offset < run.nextOffset());
  }

  /** The record that is the newest; empty if no record has a timestamp. */
  Optional<Newest> newest() throws IOException {
    Headers found = headers();
    if (found.newestMs < 0) {
      return Optional.empty();
    }
    try (DiskFile log = openLog()) {
      BatchWalk walk = BatchWalk.headers(log, found.newestAt, sizeBytes);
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
      directory.forEachHeader(
          baseOffset,
          (position, header) -> {
            if (position + (long) header.sizeBytes() <= sizeBytes) {
              read.add(position, header);
            }
          });
      headers = read;
    }
    return headers;
  }

  /** Reads its open log. The next segment's base offset bounds its offsets. */
  SegmentInspector inspect(DiskFile log) {
    long end = directory.nextBase(baseOffset).orElse(LogPart.OPEN);
    boolean mayOverlap = !log.path().equals(path(SegmentFiles.LOG)); // It is a remote segment.
    return new SegmentInspector(
        log, new LogPart(0, sizeBytes, baseOffset, mayOverlap ? LogPart.OPEN : end), null);
  }
}
