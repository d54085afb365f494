package io.tidelog.handler.fetch;

import io.tidelog.replica.MetadataCache;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/**
 * The partitions of a fetch or session, in the order in which they fill a response. Thread-safe,
 * because the requests of one session may arrive on different event loops.
 *
 * <p>A pass reads only the partitions that are due, so a session costs nothing for its idle ones.
 * The invariant: <b>a partition is idle only while a read would find nothing for the client.</b> So
 * it becomes due when its log, its request, its metadata, the client or the client's permissions
 * change. {@link #audit} checks the logs' part.
 */
final class FetchedPartitions {
  /** A delayed fetch. Any thread may call these methods. */
  interface Waiter {
    /** A watched log has changed. */
    void logChanged();

    /** The fetch must respond with what it has. */
    void forceComplete();
  }

  private static final Comparator<FetchedPartition> BY_PLACE =
      (a, b) -> Long.compare(a.place(), b.place());

  private final Map<FetchedPartition.Key, FetchedPartition> byKey = new LinkedHashMap<>(2);

  /** All that are not idle. */
  private final List<FetchedPartition> due = new ArrayList<>(2);

  /** What the watches have reported since the last pass. Guarded by itself. */
  private final List<FetchedPartition> changed = new ArrayList<>();

  private final AtomicReference<Waiter> waiter = new AtomicReference<>();
  private volatile boolean hasNews;
  private volatile long lastFetchMs = Long.MIN_VALUE;
  private FetchReader client = FetchReader.UNCOMMITTED;
  private FetchAccess.Grounds allowedOn = FetchAccess.Grounds.NONE;
  private boolean isReleased;
  private int partitionsVersion;
  private long lastPlace;

  static FetchedPartitions of(FetchRequestData requested) {
    FetchedPartitions partitions = new FetchedPartitions();
    partitions.add(requested.topics());
    return partitions;
  }

  /** Applies an incremental fetch: adds and updates partitions, and removes the forgotten ones. */
  synchronized void change(FetchRequestData requested) {
    add(requested.topics());
    remove(requested.forgottenTopicsData());
  }

  private void add(List<FetchTopic> topics) {
    for (FetchTopic topic : topics) {
      for (FetchPartition requested : topic.partitions()) {
        FetchedPartition.Key key = key(topic.topic(), topic.topicId(), requested.partition());
        FetchedPartition known = byKey.get(key);
        if (known == null) {
          FetchedPartition added = new FetchedPartition(key, requested, this, ++lastPlace);
          byKey.put(key, added);
          due.add(added);
        } else {
          known.update(requested);
          makeDue(known);
        }
      }
    }
  }

  private void remove(List<ForgottenTopic> topics) {
    if (topics.isEmpty()) {
      return;
    }
    for (ForgottenTopic topic : topics) {
      for (int index : topic.partitions()) {
        FetchedPartition known = byKey.remove(key(topic.topic(), topic.topicId(), index));
        if (known != null) {
          known.makeDue(); // So no later fetch counts as having skipped it.
          known.unwatch();
        }
      }
    }
    due.removeIf(partition -> !partition.equals(byKey.get(partition.key())));
  }

  private static FetchedPartition.Key key(String topic, Uuid topicId, int index) {
    return new FetchedPartition.Key(topic, topicId, index);
  }

  synchronized int count() {
    return byKey.size();
  }

  /** Looks up the partitions that a new request reads. */
  synchronized void lookUp(MetadataCache cache, FetchReader next) {
    int version = cache.partitionsVersion();
    if (partitionsVersion != version || !client.equals(next)) {
      for (FetchedPartition partition : byKey.values()) {
        if (!client.equals(next) || partition.isOutdated(cache)) {
          makeDue(partition);
          partition.lookUp(cache);
        }
      }
      partitionsVersion = version;
      client = next;
    }
    takeChanged();
    for (int i = 0; i < due.size(); i++) {
      if (!due.get(i).isFound()) {
        due.get(i).lookUp(cache);
      }
    }
  }

  /** Makes the idle partitions due that the client may no longer read. */
  synchronized void authorize(FetchAccess access) {
    if (!access.stillAllows(allowedOn)) {
      allowedOn = access.grounds();
      for (FetchedPartition partition : byKey.values()) {
        if (partition.isIdle() && access.check(partition) != Errors.NONE) {
          makeDue(partition);
        }
      }
    }
  }

  /** Records a follower's fetch for all partitions that its first pass has left idle. */
  void fetchedAt(long nowMs) {
    lastFetchMs = nowMs;
  }

  long lastFetchMs() {
    return lastFetchMs;
  }

  /** Visits every partition, idle or not. */
  synchronized void visit(Consumer<FetchedPartition> visitor) {
    byKey.values().forEach(visitor);
  }

  /**
   * Reads the due partitions, in order.
   *
   * @param watches whether to watch each log first, so that no later append is missed
   * @param findsNothing reads one, and returns whether it can be skipped until its log changes
   */
  synchronized void readDue(boolean watches, Predicate<FetchedPartition> findsNothing) {
    if (hasNews) {
      hasNews = false;
    }
    takeChanged();
    due.sort(BY_PLACE);
    int kept = 0;
    int next = 0;
    try {
      for (; next < due.size(); next++) {
        FetchedPartition partition = due.get(next);
        if (!read(partition, watches, findsNothing)) {
          due.set(kept++, partition);
        }
      }
    } finally {
      if (kept < next) {
        due.subList(kept, next).clear();
      }
    }
  }

  /** Returns whether the partition has become idle. */
  private boolean read(
      FetchedPartition partition, boolean watches, Predicate<FetchedPartition> findsNothing) {
    if (partition.found() == null) {
      return false; // A newer request has added it, and has yet to look it up.
    }
    if (watches && !isReleased) {
      partition.watch(client);
    }
    partition.willRead();
    return findsNothing.test(partition) && partition.tryMakeIdle();
  }

  private void takeChanged() {
    synchronized (changed) {
      for (int i = 0; i < changed.size(); i++) {
        makeDue(changed.get(i));
      }
      changed.clear();
    }
  }

  private void makeDue(FetchedPartition partition) {
    if (partition.makeDue()) {
      due.add(partition);
    }
  }

  /** The safety net: makes the partitions due whose logs have changed without a report. */
  synchronized void audit() {
    for (FetchedPartition partition : byKey.values()) {
      if (partition.auditFindsMissedChange()) {
        makeDue(partition);
        assert false : "a fetch session has missed a change of " + partition.key();
      }
    }
  }

  /** Records a partition's response. One that returned records moves to the end, for fairness. */
  synchronized void markSent(FetchedPartition partition, PartitionData data) {
    partition.markSent(data);
    if (data.records() != null && data.records().sizeInBytes() > 0) {
      partition.moveTo(++lastPlace);
    }
  }

  /** Whether a watched log may have something to return that the last pass has not seen. */
  boolean hasNews() {
    return hasNews;
  }

  /** Any thread may call this. */
  void changed(FetchedPartition partition) {
    synchronized (changed) {
      changed.add(partition);
    }
  }

  /**
   * Sets the fetch that watched logs wake. The previous one must complete, and so must this one if
   * the partitions are already released.
   */
  synchronized void setWaiter(Waiter fetch) {
    Waiter before = waiter.getAndSet(fetch);
    if (before != null) {
      before.forceComplete();
    }
    if (isReleased) {
      fetch.forceComplete();
    }
  }

  void removeWaiter(Waiter fetch) {
    waiter.compareAndSet(fetch, null);
  }

  /** Ends all watches, and completes the delayed fetch if there is one. */
  synchronized void release() {
    isReleased = true;
    for (FetchedPartition partition : byKey.values()) {
      makeDue(partition);
      partition.unwatch();
    }
    Waiter fetch = waiter.get();
    if (fetch != null) {
      fetch.forceComplete();
    }
  }

  /** Any thread may call this. */
  void wakeWaiter() {
    hasNews = true;
    Waiter fetch = waiter.get();
    if (fetch != null) {
      fetch.logChanged();
    }
  }
}
