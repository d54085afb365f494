package io.tidelog.tiered.metadata;

import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * The leader of a partition of {@code __remote_log_metadata}, in one leader epoch. Each call is one
 * attempt. Its future completes on any thread.
 */
interface MetadataLeader {
  /**
   * The result of a read.
   *
   * @param from the requested offset, or a later one if the offsets before it are deleted or lost
   * @param records committed batches; the last one may be cut off
   */
  record Read(long from, MemoryRecords records) {}

  /** An offset that is above all records that any leader has acknowledged, and committed. */
  CompletableFuture<Long> committedEnd();

  CompletableFuture<Read> read(long offset, int maxBytes);

  /** Appends one batch. Completes when it is committed. */
  CompletableFuture<Void> append(MemoryRecords batch);
}
