package io.tidelog.handler.produce;

import io.tidelog.log.Offer;
import io.tidelog.log.PartitionLog;
import io.tidelog.protocol.EventLoop;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;

/**
 * The batches that one event loop has read in its current round. They are appended at the end of
 * the round, so that batches for one partition share a write. Nothing waits for more requests to
 * arrive. Only the loop's thread may use the queue.
 */
final class AppendQueue {
  /** Larger writes are no cheaper, and their bytes would have left the CPU cache. */
  private static final int MAX_RECORD_BYTES = 1_000_000;

  /** Each queued request holds a receive buffer. */
  private static final int MAX_REQUESTS = 256;

  /**
   * Fields other than records take up to a hundred times their size in heap until the response is
   * sent. After this many such bytes in a round, every request is appended at once.
   */
  private static final int MAX_FIELD_BYTES = 64 << 10;

  /** A queued request. */
  interface Entry {
    List<PartitionAppend> appends();

    /** The size of the request, including its records. */
    int sizeBytes();

    /** The logs have accepted or rejected all of its offers. */
    void afterAppend();

    /** {@link #afterAppend} threw. */
    void fail(Throwable cause);
  }

  private final EventLoop loop;
  private final Map<PartitionLog, List<Offer>> offers = new LinkedHashMap<>();
  private final Queue<Entry> requests = new ArrayDeque<>();
  private long recordBytes;
  private long fieldBytes;
  private boolean isInRound;

  AppendQueue(EventLoop loop) {
    this.loop = loop;
  }

  /** Queues the offers of a request. If that reaches a limit, flushes before it returns. */
  void add(Entry request) {
    if (!isInRound) {
      loop.execute(this::endRound);
      isInRound = true;
    }
    requests.add(request);
    fieldBytes += request.sizeBytes();
    for (PartitionAppend append : request.appends()) {
      Offer offer = append.offer();
      if (offer != null) {
        offers.computeIfAbsent(append.log(), log -> new ArrayList<>()).add(offer);
        recordBytes += offer.sizeBytes();
        fieldBytes -= offer.sizeBytes();
      }
    }
    if (recordBytes >= MAX_RECORD_BYTES
        || requests.size() >= MAX_REQUESTS
        || fieldBytes >= MAX_FIELD_BYTES) {
      flush();
    }
  }

  private void endRound() {
    isInRound = false;
    fieldBytes = 0;
    flush();
  }

  /** Appends all queued offers. Every request gets a response, whatever is thrown. */
  void flush() {
    try {
      offers.forEach(PartitionLog::appendAll);
    } finally {
      offers.clear();
      recordBytes = 0;
      for (Entry request = requests.poll(); request != null; request = requests.poll()) {
        try {
          request.afterAppend();
        } catch (Throwable thrown) {
          request.fail(thrown);
        }
      }
    }
  }
}
