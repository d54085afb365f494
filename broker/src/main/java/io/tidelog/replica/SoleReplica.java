package io.tidelog.replica;

import io.tidelog.storage.epoch.EpochEnd;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.log.PartitionLog;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;

/** A partition of a single node, which always leads. */
public record SoleReplica(
    int index, int nodeId, int leaderEpoch, PartitionLog log, RemoteLogs remote)
    implements Partition {
  /** Without a remote store. */
  public SoleReplica(int index, int nodeId, int leaderEpoch, PartitionLog log) {
    this(index, nodeId, leaderEpoch, log, RemoteLogs.NONE);
  }

  /** Not the stored state, which may have an older epoch than the log or name other brokers. */
  @Override
  public PartitionRegistration state() {
    return new PartitionRegistration.Builder()
        .setReplicas(new int[] {nodeId})
        .setDirectories(DirectoryId.unassignedArray(1))
        .setIsr(new int[] {nodeId})
        .setLeader(nodeId)
        .setLeaderRecoveryState(LeaderRecoveryState.RECOVERED)
        .setLeaderEpoch(leaderEpoch)
        .setPartitionEpoch(0)
        .build();
  }

  @Override
  public boolean isLeader() {
    return true;
  }

  @Override
  public boolean isStillLeader() {
    return !log.isHeld();
  }

  @Override
  public boolean isFenced() {
    return false;
  }

  @Override
  public boolean isLostEverywhere(long offset) {
    return LogHealing.of(log).isFinalAt(offset);
  }

  @Override
  public boolean isHighWatermarkCurrent() {
    return true;
  }

  @Override
  public CompletableFuture<Void> awaitInheritedRecords() {
    return CompletableFuture.completedFuture(null);
  }

  /** Unlike a leader's log, this one learns of an epoch only with the first append in it. */
  @Override
  public EpochEnd divergence(int lastFetchedEpoch, long fetchOffset) {
    EpochEnd end = endOfEpoch(lastFetchedEpoch);
    if (end.equals(EpochEnd.UNKNOWN)) {
      throw Errors.OFFSET_OUT_OF_RANGE.exception();
    }
    return end.epoch() == lastFetchedEpoch && end.endOffset() >= fetchOffset ? null : end;
  }
}
