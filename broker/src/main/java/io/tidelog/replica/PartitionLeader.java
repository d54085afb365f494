package io.tidelog.replica;

import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * The leader of a partition in one leader epoch, on this broker or on another. Each call is one
 * attempt. A local leader blocks on the disk. A leader on another broker completes the future on
 * any thread.
 */
public interface PartitionLeader {
  /**
   * The result of a read.
   *
   * @param from the requested offset, or a later one if the offsets before it are deleted or lost
   * @param records committed batches; the last one may be incomplete
   */
  record Read(long from, MemoryRecords records) {}

  /** A committed offset that is above all records that any leader has acknowledged. */
  CompletableFuture<Long> committedEnd();

  /** Whether reads pass lost offsets without an error. Only a local leader knows that. */
  default boolean hasLostRecords() {
    return false;
  }

  CompletableFuture<Read> read(long offset, int maxBytes);

  /** Appends one batch as a producer does. Completes when it is committed. */
  CompletableFuture<Void> append(MemoryRecords batch, int timeoutMs);

  /** The same for the broker's own state, which a local leader flushes even on a full disk. */
  default CompletableFuture<Void> appendState(MemoryRecords batch, int timeoutMs) {
    return append(batch, timeoutMs);
  }
}
