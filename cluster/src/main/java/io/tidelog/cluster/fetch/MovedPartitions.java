package io.tidelog.cluster.fetch;

import io.tidelog.storage.log.LogListener;
import io.tidelog.storage.log.PartitionLog;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;

/**
 * The partitions of a fetcher, and those among them whose position may have changed without a
 * response. The logs' listeners run on any thread; the rest is for the fetcher's.
 */
@NullMarked
final class MovedPartitions {
  private final Map<FollowedPartition, Watch> watches = new HashMap<>();
  private final Queue<Watch> moved = new ConcurrentLinkedQueue<>();

  private final class Watch implements LogListener {
    private final FollowedPartition partition;
    private final AtomicBoolean isQueued = new AtomicBoolean();

    /** Whether the last walk found it outdated. Another thread may have been about to mark it. */
    private boolean wasUnmarked;

    Watch(FollowedPartition partition) {
      this.partition = partition;
    }

    @Override
    public void moved(PartitionLog log) {
      if (!isQueued.get() && !isQueued.getAndSet(true)) {
        moved.add(this);
      }
      if (partition.follower.isClosed()) {
        log.removeListener(this); // A fetcher that has stopped removes nothing.
      }
    }
  }

  void add(FollowedPartition partition) {
    Watch watch = new Watch(partition);
    watches.put(partition, watch);
    partition.follower.log().addListener(watch);
  }

  boolean contains(FollowedPartition partition) {
    return watches.containsKey(partition);
  }

  void remove(FollowedPartition partition) {
    Watch watch = watches.remove(partition);
    if (watch != null) {
      partition.follower.log().removeListener(watch);
    }
  }

  /** Puts a partition into the next result of {@link #takeMoved}. */
  void mark(FollowedPartition partition) {
    Watch watch = watches.get(partition);
    if (watch != null) {
      watch.moved(partition.follower.log());
    }
  }

  /** Makes up for a missing mark, as {@link io.tidelog.storage.store.LogSelection} does. */
  void findUnmarked(Collection<FollowedPartition> inSession) {
    for (FollowedPartition partition : inSession) {
      Watch watch = watches.get(partition);
      if (watch == null) {
        continue;
      }
      boolean isUnmarked = !watch.isQueued.get() && partition.isOutdated();
      if (isUnmarked && watch.wasUnmarked) {
        mark(partition);
        assert false : "No change has marked " + partition + " for its fetcher";
      }
      watch.wasUnmarked = isUnmarked;
    }
  }

  /** The partitions that were marked, or whose logs have changed, since the last call. */
  List<FollowedPartition> takeMoved() {
    List<FollowedPartition> taken = new ArrayList<>();
    for (int left = moved.size(); left > 0; left--) {
      Watch watch = moved.remove();
      watch.isQueued.set(false);
      watch.wasUnmarked = false;
      taken.add(watch.partition);
    }
    return taken;
  }
}
