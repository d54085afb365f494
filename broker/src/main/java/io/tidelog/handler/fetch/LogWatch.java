package io.tidelog.handler.fetch;

import io.tidelog.replica.Partition;
import io.tidelog.replica.PartitionListener;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.ReadUpTo;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;

/**
 * Listens to one log for one fetch or session, and reports what changes after a read. It ends when
 * nobody reads any more, so an abandoned session costs the log's appends a few calls.
 *
 * <p>Any thread may call {@link #changed}. One thread at a time calls the rest.
 */
@NullMarked
final class LogWatch implements PartitionListener {
  private static final int MAX_UNREAD_CHANGES = 16;

  /** Gets the reports on the thread that has changed the log. */
  interface Reader {
    /** The next pass must read the partition. It is called once between two reads. */
    void mustRead();

    /** A waiting fetch may have something to return. */
    void mayRespond();
  }

  private final Partition partition;
  private final Reader reader;
  private final FetchReader client;
  private final AtomicBoolean isReported = new AtomicBoolean();
  private volatile LogView seen;
  private volatile boolean hasEnded;

  /** Only an estimate, because threads race for it. */
  private int unreadChanges;

  LogWatch(Partition partition, Reader reader, FetchReader client) {
    this.partition = partition;
    this.reader = reader;
    this.client = client;
    this.seen = partition.offsets();
  }

  /** Call this before each read. A change that the read may miss is then reported. */
  void willRead() {
    isReported.set(false);
    unreadChanges = 0;
    seen = partition.offsets();
  }

  boolean hasEnded() {
    return hasEnded;
  }

  void end() {
    hasEnded = true;
    partition.removeListener(this);
  }

  /**
   * Whether the log has changed since the last read, and no report has said so. A deposed leader
   * reports only at its next check of the ISR.
   */
  boolean hasUnreportedChange() {
    return hasNews() && !isReported.get() && !partition.isDeposed();
  }

  @Override
  public void changed() {
    boolean hasNews = hasNews();
    if (hasNews && ++unreadChanges > MAX_UNREAD_CHANGES) {
      end(); // Before the reports, so that the read which they cause begins a new watch.
      isReported.set(false);
    }
    // A follower's next response has the high watermark, and its next fetch may change the ISR.
    if ((hasNews || client.isFollower()) && !isReported.get() && !isReported.getAndSet(true)) {
      reader.mustRead();
    }
    if (hasNews) {
      reader.mayRespond();
    }
  }

  private boolean hasNews() {
    LogView before = seen;
    LogView now = partition.offsets();
    return now.start() != before.start()
        || (client.bound() == ReadUpTo.LOG_END && now.end() != before.end())
        || ((client.awaitsCommits() || partition.hurriesHighWatermark())
            && (now.highWatermark() != before.highWatermark() || now.stable() != before.stable()))
        || (partition.isLeader() && !partition.isStillLeader())
        || partition.isClosed();
  }
}
