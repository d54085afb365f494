package io.tidelog.replica;

import io.tidelog.log.PartitionLog;
import io.tidelog.replication.FollowerProgress;
import io.tidelog.replication.Leader;
import java.util.List;
import java.util.function.IntPredicate;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.PartitionRegistration;

/** A partition that this broker leads in a cluster. */
public record LeaderReplica(int index, PartitionRegistration state, PartitionLog log, Leader leader)
    implements Partition {
  @Override
  public boolean isLeader() {
    return true;
  }

  @Override
  public boolean isStillLeader() {
    return log.ledEpoch() == state.leaderEpoch;
  }

  @Override
  public boolean isFenced() {
    return !isStillLeader() || log.isClosed();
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
  public void requireMinIsr() {
    Partition.super.requireMinIsr();
    if (leader.isUnderMinIsr()) {
      throw new NotEnoughReplicasException(
          "%s has %d in-sync replica(s), which is fewer than min.insync.replicas."
              .formatted(log.topicPartition(), leader.isr().length));
    }
  }

  @Override
  public Errors commitResult(long lastOffset) {
    Errors result = Partition.super.commitResult(lastOffset);
    return result == Errors.NONE && leader.isUnderMinIsr()
        ? Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND
        : result;
  }

  @Override
  public boolean isHighWatermarkCurrent() {
    return leader.isHighWatermarkCurrent();
  }

  @Override
  public long lowWatermark(IntPredicate isAlive) {
    return leader.lowWatermark(isAlive);
  }
}
