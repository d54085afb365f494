package io.tidelog.handler;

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
 * The batches that one event loop has read in this round. They are appended when the round has read
 * all that is there, so that those for one partition share a write; nothing waits for more to come.
 * Only for the loop's thread.
 */
final class AppendQueue {
  /** Longer writes are no cheaper, and the bytes would have left the processor's cache. */
  private static final int MOST_BYTES = 1_000_000;

  /** Each holds a receive buffer. */
  private static final int MOST_REQUESTS = 256;

  /**
   * What is not records takes up to a hundred times its bytes in the heap, until the answer is
   * sent. After so many such bytes in a round, no request waits for the next.
   */
  private static final int MOST_FIELD_BYTES = 64 << 10;

  private final EventLoop loop;
  private final Map<PartitionLog, List<Offer>> offers = new LinkedHashMap<>();
  private final Queue<ProduceRun> requests = new ArrayDeque<>();
  private long offeredBytes;
  private long fieldBytes;
  private boolean isInRound;

  AppendQueue(EventLoop loop) {
    this.loop = loop;
  }

  /** Appends what a request offers and lets it go on; that may be before this returns. */
  void add(ProduceRun request) {
    if (!isInRound) {
      loop.execute(this::endRound);
      isInRound = true;
    }
    requests.add(request);
    fieldBytes += request.sizeBytes();
    for (PartitionAppend append : request.appends()) {
      Offer offer = append.offer();
      if (offer != null) {
        offers.computeIfAbsent(append.log(), first -> new ArrayList<>()).add(offer);
        offeredBytes += offer.sizeBytes();
        fieldBytes -= offer.sizeBytes();
      }
    }
    if (offeredBytes >= MOST_BYTES
        || requests.size() >= MOST_REQUESTS
        || fieldBytes >= MOST_FIELD_BYTES) {
      appendNow();
    }
  }

  private void endRound() {
    isInRound = false;
    fieldBytes = 0;
    appendNow();
  }

  /** Appends all, and lets their requests go on; each is answered, whatever is thrown. */
  void appendNow() {
    try {
      offers.forEach(PartitionLog::appendAll);
    } finally {
      offers.clear();
      offeredBytes = 0;
      for (ProduceRun request = requests.poll(); request != null; request = requests.poll()) {
        try {
          request.appended();
        } catch (Throwable ours) {
          request.fail(ours);
        }
      }
    }
  }
}
