package io.tidelog.handler.fetch;

import io.tidelog.handler.common.PartitionLookup;
import io.tidelog.log.LogView;
import io.tidelog.log.ReadUpTo;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.PartitionListener;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/**
 * One partition of a fetch or session: what the client requests, the partition's log, and the
 * offsets that the client has seen. A partition without new data can be watched, and is then
 * skipped until its log changes. The change ends the watch, so an abandoned session costs an append
 * at most one callback.
 *
 * <p>{@link FetchedPartitions} ensures that one thread at a time uses this. Only a watch is called
 * from other threads.
 */
final class FetchedPartition {
  private static final long NOT_SENT = -1;

  /**
   * Identifies a partition. The order keeps a session's hash map fast when hash codes collide.
   *
   * @param topic "" if the request uses topic ids
   * @param topicId zero if the request uses topic names
   */
  record Key(String topic, Uuid topicId, int index) implements Comparable<Key> {
    // The generated methods are slow until the optimizing compiler has inlined their handles.
    @Override
    public boolean equals(Object other) {
      return other instanceof Key key && index == key.index && isSameTopic(key);
    }

    @Override
    public int hashCode() {
      return 31 * (31 * topic.hashCode() + topicId.hashCode()) + index;
    }

    @Override
    public int compareTo(Key other) {
      int order = topicId.compareTo(other.topicId);
      order = order != 0 ? order : topic.compareTo(other.topic);
      return order != 0 ? order : Integer.compare(index, other.index);
    }

    boolean isSameTopic(Key other) {
      return topicId.equals(other.topicId) && topic.equals(other.topic);
    }

    private PartitionLookup lookUpIn(MetadataCache cache) {
      return topic.isEmpty() && !topicId.equals(Uuid.ZERO_UUID)
          ? PartitionLookup.byId(cache, topicId, index)
          : PartitionLookup.byName(cache, topic, index);
    }
  }

  private final Key key;
  private final Runnable onChange;
  private FetchPartition requested;
  private PartitionLookup found;

  /** Null if the log is not watched. */
  private Watch watch;

  private String topicName;
  private long sentHighWatermark = NOT_SENT;
  private long sentLogStartOffset = NOT_SENT;

  /**
   * @param onChange runs on the thread that changes the log
   */
  FetchedPartition(Key key, FetchPartition requested, Runnable onChange) {
    this.key = key;
    this.requested = requested;
    this.onChange = onChange;
  }

  Key key() {
    return key;
  }

  FetchPartition requested() {
    return requested;
  }

  /** Replaces the fetch offset and limits. */
  void update(FetchPartition next) {
    requested = next;
    markChanged();
  }

  /** The result of the last {@link #lookUp}. */
  PartitionLookup found() {
    return found;
  }

  /**
   * Looks the partition up for a new request, unless the last result is still valid. Any local
   * replica is usable; the pass checks its role.
   *
   * @param mayBeReplaced whether a cluster's metadata has changed partitions since the last call
   */
  @SuppressWarnings("ReferenceEquality") // The cache keeps the value of an unchanged partition.
  void lookUp(MetadataCache cache, boolean mayBeReplaced) {
    if ((isUnchanged() || (found != null && found.isUsable() && !found.partition().isClosed()))
        && (!mayBeReplaced || key.lookUpIn(cache).partition() == found.partition())) {
      return;
    }
    unwatch();
    found = key.lookUpIn(cache).orFollower();
    if (found.isUsable()) {
      topicName = found.topic().name();
    } else if (topicName != null && isReplaced(cache)) {
      found = found.withError(Errors.INCONSISTENT_TOPIC_ID);
    }
  }

  /** Whether the topic with this id was deleted and recreated under the same name. */
  private boolean isReplaced(MetadataCache cache) {
    return key.topic().isEmpty()
        && cache.find(topicName).filter(other -> !other.id().equals(key.topicId())).isPresent();
  }

  /** Whether the client has seen this high watermark and log start offset. */
  boolean wasSent(LogView view) {
    return sentHighWatermark == view.highWatermark() && sentLogStartOffset == view.start();
  }

  void markSent(PartitionData data) {
    boolean failed = data.errorCode() != Errors.NONE.code();
    sentHighWatermark = failed ? NOT_SENT : data.highWatermark();
    sentLogStartOffset = data.logStartOffset();
  }

  /** Whether the last read found nothing new and the log has not changed since. */
  boolean isUnchanged() {
    return watch != null && watch.state.get() == Watch.State.UNCHANGED;
  }

  /** Call this before reading the log. It has an effect only if the log is watched. */
  void markUnchanged() {
    if (watch != null) {
      watch.state.compareAndSet(Watch.State.CHANGED, Watch.State.UNCHANGED);
    }
  }

  /** The next pass must read this partition. */
  void markChanged() {
    if (watch != null) {
      watch.state.compareAndSet(Watch.State.UNCHANGED, Watch.State.CHANGED);
    }
  }

  /** Watches the log. The caller must read it afterwards, or it may miss an append. */
  void watch(ReadUpTo bound) {
    if ((watch == null || watch.hasEnded()) && found.isUsable()) {
      watch = new Watch(found.partition(), onChange, bound);
      watch.begin();
    }
  }

  void unwatch() {
    if (watch != null) {
      watch.end();
      watch = null;
    }
  }

  /** Listens to one log until its first change. */
  private static final class Watch implements PartitionListener {

    enum State {
      /** There may be something to return. */
      CHANGED,
      /** The last read found nothing, and the log has not changed since. */
      UNCHANGED,
      /** The log has changed, or the watch was cancelled. */
      ENDED
    }

    private final Partition partition;
    private final Runnable onChange;
    private final AtomicReference<State> state = new AtomicReference<>(State.CHANGED);

    /** Null for a follower. For a consumer, appends alone are no change. */
    private final LogView seen;

    private final boolean wasLeader;
    private final boolean hadStayedLeader;

    Watch(Partition partition, Runnable onChange, ReadUpTo bound) {
      this.partition = partition;
      this.onChange = onChange;
      this.seen = bound == ReadUpTo.LOG_END ? null : partition.offsets();
      this.wasLeader = partition.isStillLeader();
      this.hadStayedLeader = partition.hasStayedLeader();
    }

    private boolean looksTheSame() {
      LogView now = partition.offsets();
      return now.highWatermark() == seen.highWatermark()
          && now.stable() == seen.stable()
          && now.start() == seen.start()
          && partition.isStillLeader() == wasLeader
          && partition.hasStayedLeader() == hadStayedLeader
          && !partition.isClosed();
    }

    void begin() {
      partition.addListener(this);
    }

    boolean hasEnded() {
      return state.get() == State.ENDED;
    }

    void end() {
      if (state.getAndSet(State.ENDED) != State.ENDED) {
        partition.removeListener(this);
      }
    }

    @Override
    public void changed() {
      if (seen == null || !looksTheSame()) {
        end();
        onChange.run();
      }
    }
  }
}
