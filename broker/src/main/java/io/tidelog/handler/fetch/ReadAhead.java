package io.tidelog.handler.fetch;

import io.tidelog.protocol.Request;
import io.tidelog.protocol.WorkerPool;
import io.tidelog.storage.view.LogSlice;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the records that follow the long slices of one response, while that response and the next
 * ones are sent. It uses only spare threads, and no request waits for it or gets its errors.
 */
final class ReadAhead {
  private static final Logger LOG = LoggerFactory.getLogger(ReadAhead.class);

  /** A shorter slice is not worth waking a thread. */
  private static final int MIN_SLICE_BYTES = 64 << 10;

  private static final int MAX_PARTITION_BYTES = 16 << 20;

  /** For all partitions together, unless two more fetches need more. */
  private static final int MAX_BYTES = 64 << 20;

  /**
   * A longer response keeps the disk busy while it is loaded, and the processors while it is sent.
   * Threads that read ahead would only delay other clients.
   */
  private static final int MAX_SENT_BYTES = 16 << 20;

  private record Sent(PartitionRead read, LogSlice slice) {}

  private List<Sent> sent = List.of();
  private long sentBytes;

  /** Returns whether the slice is long enough. */
  boolean addIfLong(PartitionRead read, LogSlice slice) {
    if (slice.sizeBytes() < MIN_SLICE_BYTES) {
      return false;
    }
    sent = sent.isEmpty() ? new ArrayList<>() : sent;
    sent.add(new Sent(read, slice));
    sentBytes += slice.sizeBytes();
    return true;
  }

  /** Runs on the event loop, and does nothing unless a partition is about to reach cold data. */
  void start(Request request, WorkerPool pool) {
    if (sentBytes > MAX_SENT_BYTES) {
      return;
    }
    List<Runnable> steps = List.of();
    for (Sent next : sent) {
      PartitionRead read = next.read;
      int sizeBytes = next.slice.sizeBytes();
      int share = Math.min(MAX_PARTITION_BYTES, MAX_BYTES / sent.size());
      int maxBytes = Math.max(share, 2 * sizeBytes);
      if (read.partition().needsReadAhead(next.slice, read.requested().fetchOffset(), maxBytes)) {
        steps = steps.isEmpty() ? new ArrayList<>() : steps;
        steps.add(() -> load(read, sizeBytes, maxBytes, pool));
      }
    }
    if (!steps.isEmpty() && pool.spareThreads() > 0) {
      List<Runnable> due = steps;
      pool.submit(request, () -> run(due, pool), ReadAhead::report);
    }
  }

  private static void run(List<Runnable> steps, WorkerPool pool) {
    try (WorkerPool.Forks forks = pool.newForks()) {
      for (int i = 0; i < steps.size() - 1; i++) {
        forks.fork(steps.get(i));
      }
      steps.get(steps.size() - 1).run();
    }
  }

  private static void report(Throwable failure) {
    if (failure != null) {
      LOG.error("Read-ahead failed", failure);
    }
  }

  /** The response releases its slice at any time, so this reads one of its own. */
  private static void load(PartitionRead read, int sizeBytes, int maxBytes, WorkerPool pool) {
    if (pool.isNeeded()) {
      return;
    }
    long offset = read.requested().fetchOffset();
    LogSlice slice = LogSlice.EMPTY;
    try {
      slice = read.partition().read(offset, sizeBytes, read.bound());
      read.partition().readAhead(slice, offset, maxBytes, pool::isNeeded);
    } catch (IOException | RuntimeException e) {
      LOG.debug("Read-ahead failed; the fetch that needs the records gets the error", e);
    } finally {
      slice.release();
    }
  }
}
