package io.tidelog.replication;

import static io.tidelog.healing.ReplicaReader.BEYOND_ANY_LOG;

import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.log.PartitionLog;
import java.util.List;
import org.apache.kafka.common.message.FetchResponseData;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides which offset a {@link Follower} fetches, and so what it claims to have. It never changes
 * the log. The follower's thread calls it; any thread may use the ISR flag and the lag.
 */
@NullMarked
final class FetchPosition {
  private final PartitionLog log;
  private final int leaderEpoch;

  /** What {@link #fetchOffset} returned, until the log is changed; then -1. */
  private long requestedOffset = -1;

  /**
   * How far the leader has shown that it can read the offsets of a stale compacted log, or -1 if
   * the log is not stale. The log may have their last valid copy, so it is deleted only afterwards.
   */
  private long checkedTo = -1;

  /**
   * The highest offset that it has fetched, or has asked about; -1 at first. It asks only about a
   * later tail, because a question does not withdraw what an earlier fetch has claimed.
   */
  private long claimedTo = -1;

  private volatile long leaderHighWatermark = -1;
  private volatile boolean isInIsr;

  FetchPosition(PartitionLog log, int leaderEpoch) {
    this.log = log;
    this.leaderEpoch = leaderEpoch;
  }

  long fetchOffset() {
    requestedOffset = wantedOffset();
    if (requestedOffset != BEYOND_ANY_LOG) {
      claimedTo = Math.max(claimedTo, requestedOffset);
    }
    return requestedOffset;
  }

  /**
   * A fetch at the start of a lost tail could admit this replica before it has dropped the tail.
   */
  long wantedOffset() {
    long position = position();
    boolean asks = !isInIsr && position > claimedTo && hasLostUncommittedTail(position);
    return asks ? BEYOND_ANY_LOG : position;
  }

  long position() {
    OffsetRange awaited = awaitedRange();
    long end = Math.min(unchecked(), log.syncs().durableEnd());
    return awaited == null ? end : Math.min(awaited.start(), end);
  }

  long unchecked() {
    return checkedTo < 0 ? Long.MAX_VALUE : Math.max(checkedTo, log.view().start());
  }

  boolean isChecking() {
    return position() == unchecked() && unchecked() < log.view().end();
  }

  /**
   * The first lost range that this replica must not claim, or null. It may claim what the leader
   * lacks too. A member of the ISR is already counted for the committed offsets, and would hold up
   * producers if it stopped for them.
   */
  private @Nullable OffsetRange awaitedRange() {
    List<OffsetRange> ranges = LogHealing.of(log).ranges();
    for (int i = 0; i < ranges.size(); i++) {
      OffsetRange range = ranges.get(i);
      LogHealing.Search search = LogHealing.of(log).search();
      boolean isCounted = isInIsr && range.end() <= log.view().highWatermark();
      if (!isCounted && !(search.leaderEpoch() == leaderEpoch && search.covers(range))) {
        return range;
      }
    }
    return null;
  }

  int lastFetchedEpoch() {
    long wanted = requestedOffset >= 0 ? requestedOffset : wantedOffset();
    long offset = wanted == BEYOND_ANY_LOG ? log.view().end() : wanted;
    return offset > log.view().start() ? log.epochAt(offset - 1) : -1;
  }

  /**
   * Such a follower can join the ISR. But the leader may never have had those records, so if it
   * were elected, it would wait for them until an operator gives them up.
   */
  boolean hasLostUncommittedTail(long fetchOffset) {
    OffsetRange tail = LogHealing.of(log).rangeAfter(log.view().end() - 1);
    return tail != null
        && tail.start() == fetchOffset
        && !isChecking()
        && fetchOffset >= Math.max(leaderHighWatermark, log.view().highWatermark());
  }

  /** The high watermark counts too, because the epoch of a lost tail can be a guess. */
  boolean leaderLacksTail(FetchResponseData.PartitionData response) {
    FetchResponseData.EpochEndOffset leaders = response.divergingEpoch();
    long reached = Math.max(leaders.endOffset(), response.highWatermark());
    return leaders.epoch() >= 0 && reached <= position();
  }

  long lag() {
    long highWatermark = leaderHighWatermark;
    return highWatermark < 0 ? -1 : Math.max(0, highWatermark - log.view().end());
  }

  /** Call it before the log changes. */
  void forgetRequest() {
    requestedOffset = -1;
  }

  /** The leader has responded to the question about the lost tail. */
  void askedAboutTail() {
    claimedTo = position();
  }

  boolean hasCheck() {
    return checkedTo >= 0;
  }

  /** Starts or continues the check of a stale or diverged log at this offset. */
  void checkFrom(long offset) {
    checkedTo = offset;
  }

  void endCheck() {
    checkedTo = -1;
  }

  boolean isInIsr() {
    return isInIsr;
  }

  void setInIsr(boolean isMember) {
    isInIsr = isMember;
  }

  void setLeaderHighWatermark(long offset) {
    leaderHighWatermark = offset;
  }
}
