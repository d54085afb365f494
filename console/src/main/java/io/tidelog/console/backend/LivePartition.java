package io.tidelog.console.backend;

import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.console.http.HttpException;
import io.tidelog.disk.Disk;
import io.tidelog.log.LogClosedException;
import io.tidelog.log.LogSettings;
import io.tidelog.log.LogSlice;
import io.tidelog.log.LogView;
import io.tidelog.log.OffsetOutOfRangeException;
import io.tidelog.log.PartitionLog;
import io.tidelog.log.ReadUpTo;
import io.tidelog.log.SegmentInfo;
import io.tidelog.producer.EndTransactionMarker;
import io.tidelog.record.RecordBatch;
import io.tidelog.segment.CorruptLogException;
import io.tidelog.segment.LostOffsetsException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** A partition of the running broker. It is read up to the high watermark, as a consumer would. */
final class LivePartition implements PartitionData {
  private final Disk disk;
  private final PartitionLog log;

  LivePartition(Disk disk, PartitionLog log) {
    this.disk = disk;
    this.log = log;
  }

  @Override
  public TopicPartition id() {
    return log.topicPartition();
  }

  @Override
  public Disk disk() {
    return disk;
  }

  @Override
  public Path directory() {
    return log.directory();
  }

  @Override
  public Optional<PartitionLog> log() {
    return Optional.of(log);
  }

  @Override
  public LogSettings settings() {
    return log.settings();
  }

  @Override
  public LogView.Offsets offsets() {
    return log.view().offsets();
  }

  @Override
  public long startOffset() {
    return log.view().start();
  }

  @Override
  public long endOffset() {
    return log.view().highWatermark();
  }

  @Override
  public long sizeBytes() {
    return log.sizeBytes();
  }

  @Override
  public int segmentCount() {
    return log.segmentInfos().size();
  }

  @Override
  public Chunk read(long offset, int maxBytes) throws IOException {
    LogSlice slice = LogSlice.EMPTY;
    try {
      slice = slice(offset, maxBytes);
      if (slice.sizeBytes() == 0) {
        return Chunk.END;
      }
      if (slice.sizeBytes() > MAX_BATCH_BYTES) {
        return Chunk.Unreadable.tooLarge(RecordBatch.at(copy(slice, RecordBatch.HEADER_BYTES), 0));
      }
      return Chunk.ofBatches(copy(slice, slice.sizeBytes()), offset, endOffset());
    } catch (LostOffsetsException lost) {
      return Chunk.Unreadable.of(lost.stretch(), endOffset());
    } catch (CorruptLogException corrupt) {
      return Chunk.Unreadable.of(corrupt, offset, endOfSegment(offset));
    } finally {
      slice.release();
    }
  }

  private long endOfSegment(long offset) {
    return log.segmentInfos().stream()
        .mapToLong(SegmentInfo::baseOffset)
        .filter(base -> base > offset)
        .findFirst()
        .orElse(endOffset());
  }

  @Override
  public Optional<RecordBatch> header(long offset) throws IOException {
    LogSlice slice = LogSlice.EMPTY;
    try {
      slice = slice(offset, 1);
      return slice.sizeBytes() == 0
          ? Optional.empty()
          : Optional.of(RecordBatch.at(copy(slice, RecordBatch.HEADER_BYTES), 0));
    } catch (CorruptLogException reportedByRead) {
      return Optional.empty();
    } finally {
      slice.release();
    }
  }

  private LogSlice slice(long offset, int maxBytes) throws IOException {
    while (true) {
      long from = Math.max(offset, startOffset());
      try {
        return log.read(from, maxBytes, ReadUpTo.HIGH_WATERMARK);
      } catch (OffsetOutOfRangeException outside) {
        if (from >= startOffset()) {
          return LogSlice.EMPTY;
        }
        // Retention has just moved the log start offset.
      } catch (LogClosedException closed) {
        throw offline();
      }
    }
  }

  private HttpException offline() {
    return HttpException.unavailable("Partition %s is offline or was deleted.".formatted(id()));
  }

  private static ByteBuffer copy(LogSlice slice, int sizeBytes) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(sizeBytes);
    slice.read(bytes, 0);
    return bytes.flip();
  }

  @Override
  public long offsetAtTime(long timestampMs) throws IOException {
    // The end comes first, so that it cannot include a newer record that arrives in between.
    long end = endOffset();
    try {
      long found = log.offsetAtTime(timestampMs, ReadUpTo.HIGH_WATERMARK).offset();
      return found < 0 ? end : found;
    } catch (LostOffsetsException lost) {
      return lost.stretch().part().firstOffset();
    } catch (CorruptLogException corrupt) {
      throw HttpException.conflict(
          "Partition %s cannot be searched by time: %s.".formatted(id(), corrupt.finding()));
    } catch (LogClosedException closed) {
      throw offline();
    }
  }

  @Override
  public Outcome outcome(RecordBatch batch) throws IOException {
    try {
      return log.transactionOutcome(batch.producerId(), batch.lastOffset())
          .map(
              ended ->
                  ended == EndTransactionMarker.Outcome.ABORT ? Outcome.ABORTED : Outcome.COMMITTED)
          .orElse(Outcome.OPEN);
    } catch (LogClosedException closed) {
      throw offline();
    }
  }

  @Override
  public List<OpenTransaction> openTransactions() {
    LogView view = log.view();
    if (view.stable() == view.highWatermark() || log.isClosed()) {
      return List.of();
    }
    return log.activeProducers().stream()
        .filter(producer -> producer.transactionStart().isPresent())
        .map(
            producer ->
                new OpenTransaction(
                    producer.producerId(),
                    producer.epoch(),
                    producer.transactionStart().getAsLong(),
                    producer.lastTimestampMs()))
        .toList();
  }
}
