package io.tidelog.log;

import io.tidelog.pace.Backoff;
import java.io.IOException;

/**
 * Flushes a log in the background after it rolls, so that recovery need not read its sealed
 * segments. One task serves any number of rolls, so quick rolls occupy one background thread at
 * most. A failed flush is retried with backoff. Thread-safe.
 */
final class RollFlush {
  private static final long FIRST_RETRY_MS = 1000;
  private static final long MAX_RETRY_MS = 60_000;

  private final PartitionLog log;
  private final LogHost host;
  private boolean isScheduled;
  private boolean hasRolled;
  private long sealedBytes;

  RollFlush(PartitionLog log, LogHost host) {
    this.log = log;
    this.host = host;
  }

  /** Called after each roll with the size of the sealed segment. */
  void rolled(int segmentBytes) {
    synchronized (this) {
      hasRolled = true;
      sealedBytes += segmentBytes;
      if (isScheduled) {
        return;
      }
      isScheduled = true;
    }
    host.later(0, () -> run(new Backoff(FIRST_RETRY_MS)));
  }

  private void run(Backoff backoff) {
    int bytes = takeSealedBytes();
    try {
      log.flush();
      host.flushed(log.directory(), bytes);
    } catch (LogClosedException closedMeanwhile) {
      return;
    } catch (IOException | RuntimeException | VirtualMachineError | LinkageError e) {
      if (!log.isClosed()) {
        host.later(backoff.nextMs(MAX_RETRY_MS), () -> run(backoff));
        host.noticed(
            log.topicPartition() + " could not be flushed and will be retried: " + e.getMessage());
      }
      return;
    }
    if (continues()) {
      host.later(0, () -> run(new Backoff(FIRST_RETRY_MS)));
    }
  }

  private synchronized int takeSealedBytes() {
    int bytes = (int) Math.min(sealedBytes, Integer.MAX_VALUE);
    sealedBytes = 0;
    hasRolled = false;
    return bytes;
  }

  private synchronized boolean continues() {
    isScheduled = hasRolled;
    return isScheduled;
  }
}
