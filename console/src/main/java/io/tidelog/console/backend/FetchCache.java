package io.tidelog.console.backend;

import io.tidelog.record.RecordBatch;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Set;

/**
 * The batches that one request has fetched from other brokers. It holds at most {@link #MAX_BYTES},
 * or else only the last fetch. Not thread-safe.
 */
final class FetchCache {
  static final int MAX_BYTES = 8 << 20;

  /** The largest batch that a topic may allow, if its records are to be fetched. */
  static final long MAX_RESPONSE_BYTES =
      Math.max(PartitionRecords.MAX_BATCH_BYTES, Runtime.getRuntime().maxMemory() / 4);

  /** What a fetch counts for at least, which bounds their number. */
  private static final int MIN_BYTES = 8 << 10;

  /** The most recently used comes first. */
  private final Deque<Fetched> fetches = new ArrayDeque<>();

  private long bytes;

  /**
   * The valid batches of one fetch.
   *
   * @param from the offset that was asked for
   * @param aborted the base offsets of the aborted batches; null if the fetch did not report them
   */
  record Fetched(int index, long from, List<RecordBatch> batches, Set<Long> aborted, int bytes) {
    long nextOffset() {
      return batches.get(batches.size() - 1).nextOffset();
    }
  }

  /** The fetch that covers this offset, or null. */
  Fetched find(int index, long offset) {
    for (Iterator<Fetched> all = fetches.iterator(); all.hasNext(); ) {
      Fetched one = all.next();
      if (one.index == index && one.from <= offset && offset < one.nextOffset()) {
        all.remove();
        fetches.addFirst(one);
        return one;
      }
    }
    return null;
  }

  void add(Fetched one) {
    fetches.addFirst(one);
    bytes += Math.max(MIN_BYTES, one.bytes);
    while (bytes > MAX_BYTES && fetches.size() > 1) {
      bytes -= Math.max(MIN_BYTES, fetches.removeLast().bytes);
    }
  }
}
