package io.tidelog.replica;

import io.tidelog.log.PartitionLog;
import io.tidelog.replication.Follower;
import io.tidelog.replication.FollowerProgress;
import io.tidelog.replication.Leader;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.PartitionRegistration;

/**
 * A partition as of one metadata image, with this broker's replica if it has one. A single node
 * leads every partition.
 *
 * @param index the partition's index, from 0
 * @param leaderEpoch the epoch for appends and for validating a client's epoch
 * @param log null if this broker has no replica; closed when the replica is removed
 * @param state its leader, replicas and ISR; null on a single node
 * @param leader null unless this broker leads the partition in a cluster
 * @param follower null unless this broker follows a leader
 */
public record Partition(
    int index,
    int leaderEpoch,
    PartitionLog log,
    PartitionRegistration state,
    Leader leader,
    Follower follower) {

  /** A partition of a single node. */
  public Partition(int index, int leaderEpoch, PartitionLog log) {
    this(index, leaderEpoch, log, null, null, null);
  }

  /** Whether this broker has a replica. */
  public boolean isLocal() {
    return log != null;
  }

  /** Whether this broker was the leader in this value's image. */
  public boolean isLeader() {
    return state == null || leader != null;
  }

  /**
   * Whether this broker still leads in this value's epoch. If so, the log was not truncated since
   * the epoch began, so ask after a read.
   */
  public boolean isStillLeader() {
    return state == null || (leader != null && log.ledEpoch() == leaderEpoch);
  }

  /** The leader's broker id, or -1. */
  public int leaderId(int thisNode) {
    return state == null ? thisNode : state.leader;
  }

  /** The broker ids of the replicas, the preferred leader first. */
  public int[] replicas(int thisNode) {
    return state == null ? new int[] {thisNode} : state.replicas.clone();
  }

  /** The in-sync replicas. A leader learns of a change before the metadata shows it. */
  public int[] isr(int thisNode) {
    if (leader != null) {
      return leader.isr();
    }
    return state == null ? new int[] {thisNode} : state.isr.clone();
  }

  /** The progress of the other replicas; empty unless this broker leads in a cluster. */
  public List<FollowerProgress> followers() {
    return leader == null ? List.of() : leader.followers();
  }

  /**
   * Call this before an append that will wait for its commit.
   *
   * @throws NotLeaderOrFollowerException this broker is not the leader
   * @throws NotEnoughReplicasException the ISR is smaller than min.insync.replicas
   */
  public void requireMinIsr() {
    if (state == null) {
      return;
    }
    if (!isStillLeader()) {
      throw Errors.NOT_LEADER_OR_FOLLOWER.exception();
    }
    if (leader.isUnderMinIsr()) {
      throw new NotEnoughReplicasException(
          "%s has %d in-sync replica(s), which is fewer than min.insync.replicas."
              .formatted(log.topicPartition(), leader.isr().length));
    }
  }

  /**
   * The result so far of an append in this epoch. It is REQUEST_TIMED_OUT while the high watermark
   * may still pass the offset, and KAFKA_STORAGE_ERROR if the log was closed before that.
   */
  public Errors commitResult(long lastOffset) {
    boolean isClosed = log.isClosed(); // Read first: a clean close commits what it has synced.
    return switch (log.commitStatus(leaderEpoch, lastOffset + 1)) {
      case COMMITTED ->
          leader != null && leader.isUnderMinIsr()
              ? Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND
              : Errors.NONE;
      case FENCED -> Errors.NOT_LEADER_OR_FOLLOWER;
      case PENDING -> isClosed ? Errors.KAFKA_STORAGE_ERROR : Errors.REQUEST_TIMED_OUT;
    };
  }

  /**
   * Completes when {@link #commitResult} is final, on the thread that changed the log, and fails
   * with the exception of its error. It has no timeout. Cancel the future to stop waiting.
   */
  public CompletableFuture<Void> awaitCommit(long lastOffset) {
    return HighWatermarkWaiter.await(this, lastOffset);
  }
}
