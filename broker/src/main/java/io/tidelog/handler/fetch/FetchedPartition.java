package io.tidelog.handler.fetch;

import io.tidelog.handler.common.PartitionLookup;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replication.SkippingFetches;
import io.tidelog.storage.view.LogView;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/**
 * One partition of a fetch or session: what the client requests, the partition's log, and the
 * offsets that the client has seen. It is due, or it is idle: its last read found nothing, and a
 * {@link LogWatch} makes it due again.
 *
 * <p>{@link FetchedPartitions} ensures that one thread at a time uses this. Other threads call only
 * the methods of its two interfaces.
 */
final class FetchedPartition implements LogWatch.Reader, SkippingFetches {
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
  private final FetchedPartitions owner;
  private FetchPartition requested;
  private PartitionLookup found;

  /** Null if the log is not watched. */
  private LogWatch watch;

  /** A lower place comes earlier in a response. */
  private long place;

  private volatile boolean isIdle;

  /** While it is due: the time of the last fetch that skipped it. */
  private volatile long skippedMs = Long.MIN_VALUE;

  /** Whether the last audit found a change that the watch had not reported. */
  private boolean isSuspect;

  private String topicName;
  private long sentHighWatermark = NOT_SENT;
  private long sentLogStartOffset = NOT_SENT;

  FetchedPartition(Key key, FetchPartition requested, FetchedPartitions owner, long place) {
    this.key = key;
    this.requested = requested;
    this.owner = owner;
    this.place = place;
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
  }

  long place() {
    return place;
  }

  void moveTo(long later) {
    place = later;
  }

  /** The result of the last {@link #lookUp}. */
  PartitionLookup found() {
    return found;
  }

  /** Whether a cluster's metadata has replaced the partition that the last lookup found. */
  @SuppressWarnings("ReferenceEquality") // The cache keeps the value of an unchanged partition.
  boolean isOutdated(MetadataCache cache) {
    return found != null && key.lookUpIn(cache).partition() != found.partition();
  }

  /** Whether the last lookup has found an open log. */
  boolean isFound() {
    return found != null && found.isUsable() && !found.partition().isClosed();
  }

  /** Any local replica is usable; the pass checks its role. */
  void lookUp(MetadataCache cache) {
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

  boolean wasHighWatermarkSent(LogView view) {
    return sentHighWatermark == view.highWatermark();
  }

  boolean wasLogStartSent(LogView view) {
    return sentLogStartOffset == view.start();
  }

  void markSent(PartitionData data) {
    boolean failed = data.errorCode() != Errors.NONE.code();
    sentHighWatermark = failed ? NOT_SENT : data.highWatermark();
    sentLogStartOffset = data.logStartOffset();
  }

  boolean isIdle() {
    return isIdle;
  }

  /** Call this after a read that found nothing. Returns false if the log is not watched. */
  boolean tryMakeIdle() {
    isIdle = watch != null && !watch.hasEnded();
    return isIdle;
  }

  /** Returns whether it was idle. */
  boolean makeDue() {
    if (!isIdle) {
      return false;
    }
    skippedMs = owner.lastFetchMs();
    isIdle = false;
    return true;
  }

  @Override
  public long lastSkipMs() {
    long lastFetchMs = owner.lastFetchMs(); // Read first: it does not count once this is due.
    return isIdle ? lastFetchMs : skippedMs;
  }

  /** Watches the log. The caller must read it afterwards, or it may miss an append. */
  void watch(FetchReader client) {
    if ((watch == null || watch.hasEnded()) && found.isUsable()) {
      watch = new LogWatch(found.partition(), this, client);
      found.partition().addListener(watch);
    }
  }

  /** Call this before each read of the log. */
  void willRead() {
    isSuspect = false;
    if (watch != null) {
      watch.willRead();
    }
  }

  void unwatch() {
    if (watch != null) {
      watch.end();
      watch = null;
    }
  }

  /**
   * Whether an idle partition's log has changed without a report. It takes two audits, because a
   * log calls its listeners a moment after a change.
   */
  boolean auditFindsMissedChange() {
    boolean wasSuspect = isSuspect;
    isSuspect = isIdle && watch != null && watch.hasUnreportedChange();
    return wasSuspect && isSuspect;
  }

  @Override
  public void mustRead() {
    owner.changed(this);
  }

  @Override
  public void mayRespond() {
    owner.wakeWaiter();
  }
}
