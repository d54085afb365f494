package io.tidelog.net;

import io.tidelog.disk.GuardedBy;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.NullMarked;

/**
 * How much work one loop can expect from its connections. Thread-safe.
 *
 * <p>A connection is busy if it has lately produced or fetched. A new one counts as busy too, until
 * a request shows that it has another purpose. A client opens its connection for records only after
 * its bootstrap connection has asked for metadata, so it counts once at any time, and clients that
 * start together are spread as well as those that start in turn.
 */
@NullMarked
final class LoopLoad {
  static final long BUSY_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** A busy connection takes the lock this rarely. */
  private static final long PRECISION_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Quiet connections count a little, because they may become busy, and must not pile up. */
  private static final int BUSY_WEIGHT = 8;

  /** The one that was marked longest ago comes first. */
  @GuardedBy("this")
  private final Set<Share> busy = new LinkedHashSet<>();

  @GuardedBy("this")
  private int open;

  /** The part of one connection. One thread at a time may use it. */
  final class Share {
    /** Changed under the lock. */
    private long markedNanos;

    private boolean isNew = true;
    private boolean hasCarriedRecords;

    /** The connection starts a request. */
    void started(ApiKeys api, long nowNanos) {
      switch (api) {
        case PRODUCE, FETCH, SHARE_FETCH -> {
          if (!hasCarriedRecords || nowNanos - markedNanos >= PRECISION_NANOS) {
            hasCarriedRecords = true;
            isNew = false;
            mark(this, nowNanos);
          }
        }
        case API_VERSIONS, INIT_PRODUCER_ID, LIST_OFFSETS, OFFSET_FOR_LEADER_EPOCH -> {
          // These come before the first records.
        }
        default -> {
          if (isNew) {
            isNew = false;
            unmark(this);
          }
        }
      }
    }

    /** Called once, when the connection has closed. */
    void close() {
      remove(this);
    }
  }

  /** Counts a connection that was just accepted. */
  synchronized Share add(long nowNanos) {
    Share share = new Share();
    open++;
    mark(share, nowNanos);
    return share;
  }

  /** Comparable between loops. */
  synchronized long weight(long nowNanos) {
    Iterator<Share> oldest = busy.iterator();
    while (oldest.hasNext() && nowNanos - oldest.next().markedNanos >= BUSY_NANOS) {
      oldest.remove();
    }
    return open + (long) BUSY_WEIGHT * busy.size();
  }

  private synchronized void mark(Share share, long nowNanos) {
    busy.remove(share);
    share.markedNanos = nowNanos;
    busy.add(share);
  }

  private synchronized void unmark(Share share) {
    busy.remove(share);
  }

  private synchronized void remove(Share share) {
    busy.remove(share);
    open--;
  }
}
