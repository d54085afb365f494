package io.tidelog.share;

import io.tidelog.disk.WouldBlockException;
import io.tidelog.replica.Partition;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * Reads a number of records, from a log that is read by bytes. A fetch allows 50 MiB by default but
 * acquires 500 records, so the size of the last read decides how much the next one asks for.
 */
final class BatchReader {
  private static final int MIN_REMOTE_BYTES = 256 << 10;
  private static final int MAX_READ_AHEAD_BYTES = 4 << 20;

  private final Partition source;

  /** Estimates, for which a lost update does no harm. */
  private volatile int bytesPerOffset = 128;

  private volatile int bytesPerBatch = 1024;

  BatchReader(Partition source) {
    this.source = source;
  }

  /**
   * @throws WouldBlockException the records are cold or remote
   */
  ReadBatches tryRead(long offset, long count, int maxBytes, ReadUpTo bound) throws IOException {
    if (source.isRemote(offset)) {
      throw new WouldBlockException();
    }
    return read(offset, count, maxBytes, bound, bytes -> source.tryRead(offset, bytes, bound));
  }

  /** Cancelling the result cancels a remote read, and releases what arrives later. */
  CompletableFuture<ReadBatches> readLater(
      long offset, long count, int maxBytes, ReadUpTo bound, Executor disk) {
    CompletableFuture<ReadBatches> result = new CompletableFuture<>();
    if (source.isRemote(offset)) {
      int bytes = Math.min(maxBytes, Math.max(MIN_REMOTE_BYTES, estimate(count, maxBytes)));
      CompletableFuture<LogSlice> remote = source.readRemote(offset, bytes, bound);
      CompletableFuture<?> unused =
          remote.whenComplete((slice, failure) -> {
            if (failure == null) {
              complete(result, () -> learn(ReadBatches.of(slice, offset, count)));
            } else {
              result.completeExceptionally(
                  failure instanceof CompletionException ? failure.getCause() : failure);
            }
          });
      unused = result.whenComplete((read, failure) -> remote.cancel(false));
    } else {
      disk.execute(() -> complete(result, () -> readCold(offset, count, maxBytes, bound)));
    }
    return result;
  }

  private interface Read {
    ReadBatches get() throws IOException;
  }

  private interface SliceOfSize {
    LogSlice read(int maxBytes) throws IOException;
  }

  private static void complete(CompletableFuture<ReadBatches> result, Read read) {
    try {
      ReadBatches batches = read.get();
      if (!result.complete(batches)) {
        batches.release();
      }
    } catch (IOException | RuntimeException e) {
      result.completeExceptionally(e);
    }
  }

  private ReadBatches readCold(long offset, long count, int maxBytes, ReadUpTo bound)
      throws IOException {
    ReadBatches read =
        read(offset, count, maxBytes, bound, bytes -> source.read(offset, bytes, bound));
    try {
      source.load(read.slice(), offset, MAX_READ_AHEAD_BYTES);
      return read;
    } catch (RuntimeException e) {
      read.release();
      throw e;
    }
  }

  private ReadBatches read(long offset, long count, int maxBytes, ReadUpTo bound, SliceOfSize log)
      throws IOException {
    long wantedEnd = Math.min(offset + count, source.offsets().bound(bound));
    int bytes = estimate(count, maxBytes);
    ReadBatches read = learn(ReadBatches.of(log.read(bytes), offset, count));
    if (bytes == maxBytes || read.batches().isEmpty() || read.lastBatch().last() + 1 >= wantedEnd) {
      return read;
    }
    read.release();
    int more = (int) Math.min(maxBytes, Math.max(4L * bytes, 2L * estimate(count, maxBytes)));
    return learn(ReadBatches.of(log.read(more), offset, count));
  }

  /** Both ends may lie inside a batch. */
  private int estimate(long count, int maxBytes) {
    long offsets = Math.min(count, Integer.MAX_VALUE);
    return (int) Math.min(maxBytes, offsets * bytesPerOffset + 2L * bytesPerBatch);
  }

  private ReadBatches learn(ReadBatches read) {
    if (!read.batches().isEmpty()) {
      Batch last = read.lastBatch();
      long bytes = (long) last.position() + last.sizeBytes();
      long offsets = Math.max(1, last.last() - read.batches().get(0).first() + 1);
      bytesPerOffset = (int) Math.min(Integer.MAX_VALUE, (bytes + bytes / 16) / offsets + 1);
      bytesPerBatch = (int) (bytes / read.batches().size());
    }
    return read;
  }
}
