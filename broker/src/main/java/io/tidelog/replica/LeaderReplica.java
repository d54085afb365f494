package io.tidelog.replica;

import io.tidelog.healing.LostRangeTag;
import io.tidelog.replication.FollowerProgress;
import io.tidelog.replication.Leader;
import io.tidelog.replication.SkippingFetches;
import io.tidelog.storage.epoch.EpochEnd;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.SourceId;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.replica.LogReplica;
import java.util.List;
import java.util.function.IntPredicate;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.PartitionRegistration;

/** A partition that this broker leads in a cluster. */
public record LeaderReplica(
    int index, PartitionRegistration state, PartitionLog log, Leader leader, RemoteLogs remote)
    implements Partition {
  /** Without a remote store. */
  public LeaderReplica(int index, PartitionRegistration state, PartitionLog log, Leader leader) {
    this(index, state, log, leader, RemoteLogs.NONE);
  }

  @Override
  public boolean isLeader() {
    return true;
  }

  @Override
  public boolean isStillLeader() {
    return LogReplica.of(log).ledEpoch() == state.leaderEpoch && !log.isHeld() && !isDeposed();
  }

  @Override
  public boolean hasStayedLeader() {
    return LogReplica.of(log).leadsSince(state.leaderEpoch) && !log.isHeld() && !isDeposed();
  }

  @Override
  public boolean hasFollowers() {
    return state.replicas.length > 1;
  }

  @Override
  public boolean isHandingOver() {
    return leader.isHandingOver();
  }

  @Override
  public boolean isDeposed() {
    return leader.isDeposed();
  }

  /** The role is checked last, because the broker stops doubting it only after it has changed. */
  @Override
  public boolean tryAcknowledge(long lastOffset) {
    return state.replicas.length == 1
        || (leader.tryAcknowledge(lastOffset + 1) && hasStayedLeader());
  }

  @Override
  public boolean isFenced() {
    return LogReplica.of(log).ledEpoch() != state.leaderEpoch || log.isClosed() || isDeposed();
  }

  @Override
  public int[] isr() {
    return leader.isr();
  }

  @Override
  public List<FollowerProgress> followers() {
    return leader.followers();
  }

  @Override
  public Errors onFollowerFetch(int replicaId, long brokerEpoch, long offset, long startOffset) {
    return leader.onFetch(replicaId, brokerEpoch, offset, startOffset);
  }

  @Override
  public boolean trySkipFollower(int replicaId, SkippingFetches fetches) {
    return leader.trySkip(replicaId, fetches);
  }

  @Override
  public boolean hurriesHighWatermark() {
    return leader.hurriesHighWatermark();
  }

  @Override
  public void requireMinIsr() {
    Partition.super.requireMinIsr();
    if (leader.isUnderMinIsr()) {
      throw new NotEnoughReplicasException(
          "%s has %d in-sync replica(s), which is fewer than min.insync.replicas."
              .formatted(log.topicPartition(), leader.isr().length));
    }
  }

  @Override
  public boolean isCommitted(long endOffset) {
    return Partition.super.isCommitted(endOffset)
        && (!isFenced() || epochAt(endOffset - 1) <= state.leaderEpoch);
  }

  @Override
  public Errors commitResult(long lastOffset) {
    Errors result = Partition.super.commitResult(lastOffset);
    if (result == Errors.REQUEST_TIMED_OUT && isDeposed()) {
      return Errors.NOT_LEADER_OR_FOLLOWER;
    }
    // The leader of an earlier epoch does not know the ISR.
    return result == Errors.NONE && leader.isUnderMinIsr() && !isFenced()
        ? Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND
        : result;
  }

  @Override
  public boolean isHighWatermarkCurrent() {
    return leader.isHighWatermarkCurrent();
  }

  /**
   * An epoch history that was rebuilt from the batches lacks any epoch that is entirely in a lost
   * range, even at the start of the log. A follower that ends in such an epoch may have the last
   * copy of the range, and must not truncate it.
   */
  @Override
  public EpochEnd divergence(int lastFetchedEpoch, long fetchOffset) {
    EpochEnd end = Partition.super.divergence(lastFetchedEpoch, fetchOffset);
    OffsetRange lost = end == null ? null : LogHealing.of(log).rangeAfter(end.endOffset() - 1);
    if (lost != null && lost.start() < fetchOffset && !isLostEverywhere(lost.start())) {
      boolean isAtStart = lost.start() == end.endOffset() && lost.start() == offsets().localStart();
      if (isAtStart || (end.epoch() < lastFetchedEpoch && lost.start() < end.endOffset())) {
        throw Errors.REPLICA_NOT_AVAILABLE.exception();
      }
    }
    return end;
  }

  @Override
  public boolean isLostEverywhere(long offset) {
    LogHealing healing = LogHealing.of(log);
    return healing.isSole()
        ? healing.isFinalAt(offset)
        : isUnavailable(offset) && healing.search().silent().isEmpty();
  }

  /** Whether the other replicas were asked for the next lost range, and none has supplied it. */
  private boolean isUnavailable(long offset) {
    OffsetRange range = LogHealing.of(log).rangeAfter(offset);
    return range != null && LogHealing.of(log).search().covers(range);
  }

  /**
   * A follower may continue after a range that no reachable replica has, or it could never rejoin
   * the ISR. But a reassignment must not end while a replica that it removes may have the range.
   */
  @Override
  public LostRangeTag lostRangeAt(long offset, boolean isForFollower) {
    boolean maySkip =
        !isForFollower
            || (offset < Math.max(offsets().highWatermark(), leader.epochStartOffset())
                && (state.removingReplicas.length > 0
                    ? isLostEverywhere(offset)
                    : isUnavailable(offset)));
    return maySkip ? LostRangeTag.at(log, offset) : null;
  }

  @Override
  public LostRangeTag lostRangeWantedFrom(int replicaId, long end) {
    List<OffsetRange> ranges = LogHealing.of(log).ranges();
    for (int i = 0; i < ranges.size() && ranges.get(i).start() < end; i++) {
      LogHealing.Search search = LogHealing.of(log).search();
      if (!search.covers(ranges.get(i))
          || search.silent().contains(new SourceId.Replica(replicaId))) {
        return LostRangeTag.at(log, ranges.get(i).start());
      }
    }
    return null;
  }

  @Override
  public long lowWatermark(IntPredicate isAlive) {
    return leader.lowWatermark(isAlive);
  }
}
