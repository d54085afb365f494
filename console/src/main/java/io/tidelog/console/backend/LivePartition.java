package io.tidelog.console.backend;

import io.tidelog.controller.Outcome;
import io.tidelog.disk.Disk;
import io.tidelog.http.HttpException;
import io.tidelog.metrics.RemoteProbe;
import io.tidelog.record.RecordBatch;
import io.tidelog.replica.Features;
import io.tidelog.replica.Partition;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.OffsetOutOfRangeException;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.storage.view.SegmentInfo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/** A partition of the running broker. It is read up to the high watermark, as a consumer would. */
final class LivePartition implements PartitionData {
  private final Disk disk;
  private final Features features;
  private final Partition partition;
  private final PartitionLog log;

  LivePartition(Disk disk, Partition partition, Features features) {
    this.features = features;
    this.disk = disk;
    this.partition = partition;
    this.log = partition.log();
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
    return LongStream.concat(
            features.find(RemoteProbe.class).stream()
                .flatMap(remote -> remote.segments(id().topic(), id().partition()).stream())
                .mapToLong(one -> one.endOffset() + 1),
            log.segmentInfos().stream().mapToLong(SegmentInfo::baseOffset))
        .filter(base -> base > offset)
        .min()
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
      boolean isRemote = partition.isRemote(from);
      try {
        return isRemote
            ? remoteSlice(from, maxBytes, ReadUpTo.HIGH_WATERMARK)
            : log.read(from, maxBytes, ReadUpTo.HIGH_WATERMARK);
      } catch (OffsetOutOfRangeException outside) {
        if (from >= startOffset() && isRemote == partition.isRemote(from)) {
          return LogSlice.EMPTY;
        }
        // Retention has just moved the log start offset, or the local one.
      } catch (LogClosedException closed) {
        throw offline();
      }
    }
  }

  private LogSlice remoteSlice(long offset, int maxBytes, ReadUpTo bound) throws IOException {
    LogSlice slice = await(partition.readRemote(offset, maxBytes, bound));
    if (slice.sizeBytes() == 0) {
      slice.release();
      throw HttpException.unavailable(
          "Remote reads are over their quota or memory limit. Try again.");
    }
    return slice;
  }

  private <T> T await(CompletableFuture<T> remote) throws IOException {
    try {
      // A slice that arrives after the timeout is released.
      return remote.orTimeout(BrokerClient.TIMEOUT_MS, TimeUnit.MILLISECONDS).join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof CorruptLogException corrupt) {
        throw corrupt;
      } else if (e.getCause() instanceof OffsetOutOfRangeException outside) {
        throw outside;
      }
      throw HttpException.unavailable(
          "The remote segments of %s cannot be read. Health gives the reason.".formatted(id()));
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
      long remote = await(partition.searchRemote(timestampMs)).offset();
      return remote >= 0 ? remote : found < 0 ? end : found;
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
      Outcome local =
          log.transactions()
              .transactionOutcome(batch.producerId(), batch.lastOffset())
              .map(ended ->
                  ended == EndTransactionMarker.Outcome.ABORT ? Outcome.ABORTED : Outcome.COMMITTED)
              .orElse(Outcome.OPEN);
      // Asked last, because retention may delete the local segment at any time.
      return partition.isRemote(batch.lastOffset()) ? remoteOutcome(batch) : local;
    } catch (LogClosedException closed) {
      throw offline();
    }
  }

  /** No transaction of a remote segment is open. */
  private Outcome remoteOutcome(RecordBatch batch) throws IOException {
    long offset = batch.lastOffset();
    LogSlice slice = remoteSlice(offset, 1, ReadUpTo.LAST_STABLE_OFFSET);
    try {
      return slice.aborted().stream()
              .anyMatch(one ->
                  one.producerId() == batch.producerId()
                      && one.firstOffset() <= offset
                      && offset <= one.lastOffset())
          ? Outcome.ABORTED
          : Outcome.COMMITTED;
    } finally {
      slice.release();
    }
  }

  @Override
  public List<OpenTransaction> openTransactions() {
    LogView view = log.view();
    if (view.stable() == view.highWatermark() || log.isClosed()) {
      return List.of();
    }
    return log.transactions().activeProducers().stream()
        .filter(producer -> producer.transactionStart().isPresent())
        .map(producer ->
            new OpenTransaction(
                producer.producerId(),
                producer.epoch(),
                producer.transactionStart().getAsLong(),
                producer.lastTimestampMs()))
        .toList();
  }
}
