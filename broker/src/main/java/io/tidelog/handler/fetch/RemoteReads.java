package io.tidelog.handler.fetch;

import io.tidelog.storage.view.LogSlice;
import java.io.IOException;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * The reads of one fetch below the local start offset. The first pass starts them, and the later
 * ones take their results. Runs on the fetch's event loop.
 */
final class RemoteReads {
  /** The other partitions get their turn in the next fetch. */
  private static final int MAX_READS = 32;

  private record Read(long offset, CompletableFuture<LogSlice> result) {}

  /** Null for a fetch of local records. */
  private Map<FetchedPartition, Read> reads;

  private long requestedBytes;
  private Runnable listener;

  /**
   * The records of a partition, which the caller releases. Empty until they have arrived.
   *
   * @param maxBytes the limit of the whole response
   */
  LogSlice of(FetchedPartition partition, PartitionRead wanted, int maxBytes) throws IOException {
    reads = reads == null ? new IdentityHashMap<>() : reads;
    long offset = wanted.requested().fetchOffset();
    Read read = reads.get(partition);
    if (read == null
        && (reads.isEmpty() || (reads.size() < MAX_READS && requestedBytes < maxBytes))) {
      int limit = (int) Math.min(wanted.requested().partitionMaxBytes(), maxBytes - requestedBytes);
      requestedBytes += limit;
      read = new Read(offset, wanted.partition().readRemote(offset, limit, wanted.bound()));
      reads.put(partition, read);
      watch(read);
    }
    if (read == null || read.offset != offset || !read.result.isDone()) {
      return LogSlice.EMPTY;
    }
    try {
      return read.result.join().share();
    } catch (CompletionException failed) {
      if (failed.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw failed.getCause() instanceof IOException cause
          ? cause
          : new IOException(failed.getCause());
    }
  }

  /** Whether a read has not ended. One that ends later calls the listener. */
  boolean isPending() {
    return reads != null && reads.values().stream().anyMatch(read -> !read.result.isDone());
  }

  /** Whether the fetch has asked for remote records. */
  boolean isUsed() {
    return reads != null;
  }

  /** The listener runs on any thread. */
  void whenRead(Runnable next) {
    listener = next;
    if (reads != null) {
      reads.values().forEach(this::watch);
    }
  }

  private void watch(Read read) {
    Runnable next = listener;
    if (next != null) {
      CompletableFuture<?> unused = read.result.whenComplete((slice, failure) -> next.run());
    }
  }

  /** Call it when the fetch ends. */
  void release() {
    if (reads != null) {
      for (Read read : reads.values()) {
        if (!read.result.cancel(false) && !read.result.isCompletedExceptionally()) {
          read.result.join().release();
        }
      }
    }
  }
}
