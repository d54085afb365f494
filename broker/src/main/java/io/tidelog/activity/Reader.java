package io.tidelog.activity;

import org.jspecify.annotations.Nullable;

/**
 * How one client fetches one partition from one node.
 *
 * @param offset where it last fetched
 * @param firstOffset where it began to fetch; null if that is unknown
 * @param agoMs since its last fetch of the partition
 * @param reachedEnd whether that offset was the end that it had just been told
 * @param prefetches whether its library fetches far ahead of the application, as all but Java's may
 * @param throttledAgoMs since a quota last delayed the client; null if none has
 */
public record Reader(
    Caller caller,
    String topic,
    int partition,
    long offset,
    @Nullable Long firstOffset,
    long agoMs,
    boolean connected,
    boolean reachedEnd,
    boolean readsCommitted,
    boolean prefetches,
    @Nullable Long throttledAgoMs,
    @Nullable Repeats repeats,
    @Nullable Skip skip) {
  public Reader with(Repeats other) {
    return with(caller, other);
  }

  public Reader with(Caller other) {
    return with(other, repeats);
  }

  private Reader with(Caller by, @Nullable Repeats other) {
    return new Reader(
        by,
        topic,
        partition,
        offset,
        firstOffset,
        agoMs,
        connected,
        reachedEnd,
        readsCommitted,
        prefetches,
        throttledAgoMs,
        other,
        skip);
  }

  /**
   * The client has gone back to one offset, and got its records again.
   *
   * @param spanMs from the first time to the last
   */
  public record Repeats(long offset, int count, long spanMs, long agoMs) {}

  /** The client asked for an offset that was deleted, up to the log start offset. */
  public record Skip(long offset, long startOffset, long agoMs) {}
}
