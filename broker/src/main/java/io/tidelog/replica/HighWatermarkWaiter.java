package io.tidelog.replica;

import io.tidelog.log.LogListener;
import io.tidelog.log.PartitionLog;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.KafkaStorageException;

/** Waits until a log's high watermark has passed an offset. Produce and the coordinators use it. */
public final class HighWatermarkWaiter implements LogListener {
  private final long offset;
  private final CompletableFuture<Void> passed = new CompletableFuture<>();

  private HighWatermarkWaiter(long offset) {
    this.offset = offset;
  }

  /**
   * Completes when the high watermark is above {@code offset}, on the thread that advanced it.
   * Fails with KafkaStorageException if the log is closed first. Cancel the future to stop waiting.
   */
  public static CompletableFuture<Void> await(PartitionLog log, long offset) {
    if (log.view().highWatermark() > offset) {
      return CompletableFuture.completedFuture(null);
    }
    HighWatermarkWaiter waiter = new HighWatermarkWaiter(offset);
    log.addListener(waiter);
    CompletableFuture<?> unused =
        waiter.passed.whenComplete((done, failure) -> log.removeListener(waiter));
    waiter.moved(log); // It may have advanced before the listener was added.
    return waiter.passed;
  }

  @Override
  public void moved(PartitionLog log) {
    if (log.view().highWatermark() > offset) {
      passed.complete(null);
    } else if (log.isClosed()) {
      passed.completeExceptionally(
          new KafkaStorageException(
              "The log of %s was closed before offset %d was committed."
                  .formatted(log.topicPartition(), offset)));
    }
  }
}
