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

  private final EventLoop loop;
  private final Map<PartitionLog, List<Offer>> offers = new LinkedHashMap<>();
  private final Queue<ProduceRun> requests = new ArrayDeque<>();
  private long sizeBytes;

  AppendQueue(EventLoop loop) {
    this.loop = loop;
  }

  /** Adds a batch; its request follows with {@link #whenAppended}. */
  void add(PartitionLog log, Offer offer) {
    offers.computeIfAbsent(log, first -> new ArrayList<>()).add(offer);
    sizeBytes += offer.sizeBytes();
  }

  /** Lets a request go on once its batches were appended; that may be before this returns. */
  void whenAppended(ProduceRun request) {
    requests.add(request);
    if (sizeBytes >= MOST_BYTES || requests.size() >= MOST_REQUESTS) {
      appendNow();
    } else if (requests.size() == 1) {
      loop.execute(this::appendNow);
    }
  }

  /** Appends all, and lets their requests go on; each is answered, whatever is thrown. */
  void appendNow() {
    try {
      offers.forEach(PartitionLog::appendAll);
    } finally {
      offers.clear();
      sizeBytes = 0;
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
