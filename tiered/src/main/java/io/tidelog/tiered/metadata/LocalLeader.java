package io.tidelog.tiered.metadata;

import io.tidelog.log.LogSlice;
import io.tidelog.log.ReadUpTo;
import io.tidelog.producer.TransactionGuard;
import io.tidelog.replica.Partition;
import io.tidelog.segment.LostOffsetsException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** A metadata partition that this broker leads. The calls block on the disk. */
record LocalLeader(Partition partition) implements MetadataLeader {
  @Override
  public CompletableFuture<Long> committedEnd() {
    long end = partition.offsets().end();
    boolean isCurrent = partition.isHighWatermarkCurrent();
    long highWatermark = partition.offsets().highWatermark();
    requireLeader();
    return isCurrent ? CompletableFuture.completedFuture(highWatermark) : committed(end);
  }

  @Override
  public CompletableFuture<Read> read(long offset, int maxBytes) {
    long from = Math.max(offset, partition.offsets().start());
    try {
      LogSlice slice = partition.read(from, maxBytes, ReadUpTo.HIGH_WATERMARK);
      try {
        ByteBuffer bytes = ByteBuffer.allocate(slice.sizeBytes());
        slice.read(bytes, 0);
        requireLeader();
        return CompletableFuture.completedFuture(
            new Read(from, MemoryRecords.readableRecords(bytes.flip())));
      } finally {
        slice.release();
      }
    } catch (LostOffsetsException lost) {
      // Another replica may still have them.
      return partition.state().replicas.length > 1
          ? CompletableFuture.failedFuture(lost)
          : CompletableFuture.completedFuture(
              new Read(lost.stretch().part().endOffset(), MemoryRecords.EMPTY));
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Flushes, because the record may permit the deletion of the only local copy of a segment. */
  @Override
  public CompletableFuture<Void> append(MemoryRecords batch) {
    try {
      partition.requireMinIsr();
      long offset = partition.appendState(batch.buffer(), TransactionGuard.NONE).lastOffset();
      partition.log().flush();
      return partition.awaitCommit(offset);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Cancelling the result stops the wait. */
  private CompletableFuture<Long> committed(long end) {
    CompletableFuture<Void> commit = partition.awaitCommit(end - 1);
    CompletableFuture<Long> result = commit.thenApply(done -> end);
    CompletableFuture<?> unused = result.whenComplete((offset, failure) -> commit.cancel(false));
    return result;
  }

  private void requireLeader() {
    if (!partition.isStillLeader()) {
      throw Errors.NOT_LEADER_OR_FOLLOWER.exception();
    }
  }
}
