package io.tidelog.replica;

import io.tidelog.storage.append.Offer;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.TransactionGuard;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.runtime.Scheduler.Lane;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** A partition that this broker leads. */
record LocalLeader(Partition partition, Scheduler scheduler) implements PartitionLeader {
  @Override
  public CompletableFuture<Long> committedEnd() {
    long end = partition.offsets().end();
    boolean isCurrent = partition.isHighWatermarkCurrent();
    long highWatermark = partition.offsets().highWatermark();
    requireLeader();
    return isCurrent ? CompletableFuture.completedFuture(highWatermark) : committed(end);
  }

  @Override
  public boolean hasLostRecords() {
    PartitionLog log = partition.log();
    return !LogLosses.of(log).damage().isEmpty()
        || LogHealing.of(log).ranges().stream()
            .anyMatch(range -> LogHealing.of(log).isFinalAt(range.start()));
  }

  @Override
  public CompletableFuture<Read> read(long offset, int maxBytes) {
    long from = Math.max(offset, partition.offsets().start());
    long committed = partition.offsets().highWatermark();
    try {
      LogSlice slice = partition.read(from, maxBytes, ReadUpTo.HIGH_WATERMARK);
      try {
        ByteBuffer bytes = ByteBuffer.allocate(slice.sizeBytes());
        slice.read(bytes, 0);
        requireLeader();
        // A loss or a repair can leave a gap at the end. Only for a local read does this prove it.
        long first = slice.sizeBytes() == 0 ? Math.max(from, committed) : from;
        return CompletableFuture.completedFuture(
            new Read(first, MemoryRecords.readableRecords(bytes.flip())));
      } finally {
        slice.release();
      }
    } catch (LostOffsetsException lost) {
      return !LogHealing.of(partition.log()).isFinalAt(lost.stretch().part().firstOffset())
          ? CompletableFuture.failedFuture(lost)
          : CompletableFuture.completedFuture(
              new Read(lost.stretch().part().endOffset(), MemoryRecords.EMPTY));
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public CompletableFuture<Void> append(MemoryRecords batch, int timeoutMs) {
    partition.requireMinIsr();
    // A copy, because the log writes the offset into it and the caller may send the batch again.
    ByteBuffer copy = ByteBuffer.allocate(batch.sizeInBytes()).put(batch.buffer()).flip();
    Offer offer = new Offer(copy, partition.leaderEpoch());
    partition.appender().appendAll(List.of(offer));
    try {
      return commit(offer.outcome().lastOffset(), timeoutMs);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(new KafkaStorageException(e.getMessage(), e));
    }
  }

  @Override
  public CompletableFuture<Void> appendState(MemoryRecords batch, int timeoutMs) {
    try {
      partition.requireMinIsr();
      long offset = partition.appendState(batch.buffer(), TransactionGuard.NONE).lastOffset();
      partition.log().flush();
      return commit(offset, timeoutMs);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private CompletableFuture<Void> commit(long lastOffset, int timeoutMs) {
    CompletableFuture<Void> commit = partition.awaitCommit(lastOffset);
    if (!commit.isDone()) {
      scheduler
          .lane(Lane.TIMERS)
          .after(
              timeoutMs,
              () ->
                  commit.completeExceptionally(
                      Errors.REQUEST_TIMED_OUT.exception(
                          "The replicas of %s did not confirm the write in time."
                              .formatted(partition.topicPartition()))));
    }
    return commit;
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
