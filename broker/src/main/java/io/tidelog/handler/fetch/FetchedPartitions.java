package io.tidelog.handler.fetch;

import io.tidelog.log.ReadUpTo;
import io.tidelog.replica.MetadataCache;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;

/**
 * The partitions of a fetch or session, in the order in which they fill a response. Thread-safe,
 * because the requests of one session may arrive on different event loops.
 */
final class FetchedPartitions {
  /** A delayed fetch. Any thread may call these methods. */
  interface Waiter {
    /** A watched log has changed. */
    void logChanged();

    /** The fetch must respond with what it has. */
    void forceComplete();
  }

  private final Map<FetchedPartition.Key, FetchedPartition> byKey = new LinkedHashMap<>();
  private final AtomicReference<Waiter> waiter = new AtomicReference<>();
  private ReadUpTo bound = ReadUpTo.HIGH_WATERMARK;
  private boolean isReleased;
  private int partitionsVersion;
  private long progressDueMs = Long.MIN_VALUE;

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
          byKey.put(key, new FetchedPartition(key, requested, this::wakeWaiter));
        } else {
          known.update(requested);
        }
      }
    }
  }

  private void remove(List<ForgottenTopic> topics) {
    for (ForgottenTopic topic : topics) {
      for (int index : topic.partitions()) {
        FetchedPartition known = byKey.remove(key(topic.topic(), topic.topicId(), index));
        if (known != null) {
          known.unwatch();
        }
      }
    }
  }

  private static FetchedPartition.Key key(String topic, Uuid topicId, int index) {
    return new FetchedPartition.Key(topic, topicId, index);
  }

  synchronized int count() {
    return byKey.size();
  }

  /**
   * Looks up the partitions for a new request.
   *
   * @param next the bound of the request's isolation level
   */
  synchronized void lookUp(MetadataCache cache, ReadUpTo next) {
    boolean isOtherBound = bound != next;
    bound = next;
    int version = cache.partitionsVersion();
    boolean mayBeReplaced = partitionsVersion != version;
    partitionsVersion = version;
    for (FetchedPartition partition : byKey.values()) {
      partition.lookUp(cache, mayBeReplaced);
      if (isOtherBound) {
        partition.unwatch();
      }
    }
  }

  /** Returns true at most once per interval. */
  synchronized boolean isProgressDue(long nowMs, long intervalMs) {
    if (nowMs < progressDueMs) {
      return false;
    }
    progressDueMs = nowMs + intervalMs;
    return true;
  }

  /** Visits every partition, in order. */
  synchronized void visit(Consumer<FetchedPartition> visitor) {
    byKey.values().forEach(visitor);
  }

  /** Like {@link #visit}, but watches each log first. */
  synchronized void visitAndWatch(Consumer<FetchedPartition> visitor) {
    for (FetchedPartition partition : byKey.values()) {
      if (!isReleased) {
        partition.watch(bound);
      }
      visitor.accept(partition);
    }
  }

  /** Records a partition's response. One that returned records moves to the end, for fairness. */
  synchronized void markSent(FetchedPartition partition, PartitionData data) {
    partition.markSent(data);
    if (byKey.size() > 1 && data.records() != null && data.records().sizeInBytes() > 0) {
      byKey.remove(partition.key());
      byKey.put(partition.key(), partition);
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
    byKey.values().forEach(FetchedPartition::unwatch);
    Waiter fetch = waiter.get();
    if (fetch != null) {
      fetch.forceComplete();
    }
  }

  private void wakeWaiter() {
    Waiter fetch = waiter.get();
    if (fetch != null) {
      fetch.logChanged();
    }
  }
}
