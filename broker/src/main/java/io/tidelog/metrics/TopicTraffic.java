package io.tidelog.metrics;

import java.util.concurrent.atomic.LongAdder;

/**
 * The counters of one topic, or of all topics. A topic holds its counters, so they go away with it.
 * Thread-safe.
 */
public final class TopicTraffic {
  /** Null if this is the total. */
  private final TopicTraffic total;

  private final LongAdder bytesIn = new LongAdder();
  private final LongAdder bytesOut = new LongAdder();
  private final LongAdder messagesIn = new LongAdder();
  private final LongAdder produces = new LongAdder();
  private final LongAdder fetches = new LongAdder();
  private final LongAdder failedProduces = new LongAdder();
  private final LongAdder failedFetches = new LongAdder();
  private final LongAdder bytesRejected = new LongAdder();

  public TopicTraffic() {
    this(null);
  }

  /** Counters that also add to a total. */
  public TopicTraffic(TopicTraffic total) {
    this.total = total;
  }

  /** A batch was accepted. Both numbers are 0 for a duplicate. */
  public void produced(int sizeBytes, long records) {
    produces.increment();
    bytesIn.add(sizeBytes);
    messagesIn.add(records);
    if (total != null) {
      total.produced(sizeBytes, records);
    }
  }

  /** A batch was rejected. */
  public void produceFailed(int sizeBytes) {
    failedProduces.increment();
    bytesRejected.add(sizeBytes);
    if (total != null) {
      total.produceFailed(sizeBytes);
    }
  }

  /** A partition is part of a fetch response. */
  public void fetched(int sizeBytes, boolean hasError) {
    (hasError ? failedFetches : fetches).increment();
    if (sizeBytes > 0) {
      bytesOut.add(sizeBytes);
    }
    if (total != null) {
      total.fetched(sizeBytes, hasError);
    }
  }

  public Traffic read() {
    long rejectedBatches = failedProduces.sum();
    long fetchErrors = failedFetches.sum();
    return new Traffic(
        bytesIn.sum(),
        bytesOut.sum(),
        messagesIn.sum(),
        produces.sum() + rejectedBatches,
        fetches.sum() + fetchErrors,
        rejectedBatches,
        fetchErrors,
        bytesRejected.sum());
  }
}
