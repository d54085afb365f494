package io.tidelog.console.backend;

import io.tidelog.record.RecordBatch;
import io.tidelog.record.UnpackLimits;
import java.io.IOException;
import java.util.Optional;

/** The records of a partition, from a local replica or from its leader. */
public interface PartitionRecords {
  /** The largest batch that the console reads. */
  int MAX_BATCH_BYTES = 16 << 20;

  /** The most that one record and one batch may decompress to. */
  UnpackLimits UNPACK_LIMITS = new UnpackLimits(MAX_BATCH_BYTES, 128 << 20);

  /** What became of a batch's transaction. */
  enum Outcome {
    COMMITTED,
    ABORTED,
    OPEN,
    /** Its marker is lost or, behind an open transaction on another broker, too far away. */
    UNKNOWN
  }

  int index();

  long startOffset() throws IOException;

  /** The last stable offset. Without a broker, it may take a scan of the last segment. */
  long stableOffset() throws IOException;

  /** The high watermark. */
  long endOffset() throws IOException;

  /** Where reading stops: one past {@link #endOffset} if corrupt bytes follow the last batch. */
  default long readLimit() throws IOException {
    return endOffset();
  }

  /**
   * Reads from the batch that holds an offset, or else from the next batch. Returns the first batch
   * even if it is larger than {@code maxBytes}.
   */
  Chunk read(long offset, int maxBytes) throws IOException;

  /** The unchecked header of the first batch that {@link #read} would return, if that is cheap. */
  Optional<RecordBatch> header(long offset) throws IOException;

  /**
   * The first offset whose timestamp is at or after a time, or else the end offset. If that offset
   * may be in an unreadable range, where the range begins.
   */
  long offsetAtTime(long timestampMs) throws IOException;

  /** The same, but past such a range, so that a scan backward from there meets it. */
  default long endAtTime(long timestampMs) throws IOException {
    long offset = offsetAtTime(timestampMs);
    return offset < endOffset()
            && read(offset, 1) instanceof Chunk.Unreadable range
            && range.corrupt()
        ? range.nextOffset()
        : offset;
  }

  /** The outcome for a transactional batch that is not a control batch. */
  Outcome outcome(RecordBatch batch) throws IOException;

  /** Whether a {@code read_committed} consumer receives such a batch. */
  default boolean isServed(RecordBatch batch) throws IOException {
    return outcome(batch) == Outcome.COMMITTED;
  }
}
