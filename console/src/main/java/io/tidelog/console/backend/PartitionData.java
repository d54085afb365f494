package io.tidelog.console.backend;

import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.disk.Disk;
import io.tidelog.log.LogSettings;
import io.tidelog.log.LogView;
import io.tidelog.log.PartitionLog;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.UnpackLimits;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Read access to a partition: a broker's live log, or its files. Thread-safe. */
public interface PartitionData {
  /** The largest batch that the console reads. */
  int MAX_BATCH_BYTES = 16 << 20;

  /** The most that one record and one batch may decompress to. */
  UnpackLimits UNPACK_LIMITS = new UnpackLimits(MAX_BATCH_BYTES, 128 << 20);

  /** What became of a batch's transaction. */
  enum Outcome {
    COMMITTED,
    ABORTED,
    OPEN
  }

  /** A transaction without a marker yet. */
  record OpenTransaction(
      long producerId, int producerEpoch, long firstOffset, long lastTimestampMs) {}

  TopicPartition id();

  default int index() {
    return id().partition();
  }

  Disk disk();

  Path directory();

  /** Empty without a broker. */
  Optional<PartitionLog> log();

  LogSettings settings();

  /** Without a broker, the last stable offset may take a scan of the last segment. */
  LogView.Offsets offsets() throws IOException;

  long startOffset() throws IOException;

  /** The high watermark. */
  long endOffset() throws IOException;

  /** Where reading stops: one past {@link #endOffset} if corrupt bytes follow the last batch. */
  default long readLimit() throws IOException {
    return endOffset();
  }

  long sizeBytes() throws IOException;

  int segmentCount() throws IOException;

  /**
   * Reads from the batch that holds an offset, or else from the next batch. Returns the first batch
   * even if it is larger than {@code maxBytes}.
   */
  Chunk read(long offset, int maxBytes) throws IOException;

  /** The unchecked header of the first batch that {@link #read} would return, if it is readable. */
  Optional<RecordBatch> header(long offset) throws IOException;

  /** The first offset whose timestamp is at or after a time, or else the end offset. */
  long offsetAtTime(long timestampMs) throws IOException;

  /** The outcome for a transactional batch that is not a control batch. */
  Outcome outcome(RecordBatch batch) throws IOException;

  List<OpenTransaction> openTransactions() throws IOException;
}
