package io.tidelog.storage.replica;

import io.tidelog.storage.log.CommitStatus;
import io.tidelog.storage.log.Replication.Kind;

/**
 * Who may change a replica's log.
 *
 * <p>A <i>leadership</i> is a run of consecutive leader epochs in which this replica leads without
 * a break. A reassignment, for example, raises the epoch and keeps the leader. The invariant: <b>a
 * write is acknowledged only if the high watermark passes it within the leadership that appended
 * it.</b> No other broker has led in that time and the log was not truncated, so the offsets still
 * hold that write.
 *
 * @param epoch the latest leader epoch that the replica has had a role in
 * @param firstEpoch the epoch in which the role began; only a leader's can be below {@code epoch}
 * @param ended the last leadership that has ended
 */
record ReplicaRole(Kind kind, int epoch, int firstEpoch, EndedLeadership ended) {
  static final ReplicaRole INITIAL =
      new ReplicaRole(Kind.NONE, -1, -1, new EndedLeadership(-1, -1, 0));

  record EndedLeadership(int firstEpoch, int lastEpoch, long highWatermark) {
    boolean hasCommitted(int leaderEpoch, long endOffset) {
      return firstEpoch <= leaderEpoch && leaderEpoch <= lastEpoch && endOffset <= highWatermark;
    }
  }

  boolean is(Kind wanted, int leaderEpoch) {
    return kind == wanted && epoch == leaderEpoch;
  }

  boolean leadsSince(int leaderEpoch) {
    return kind == Kind.LEADER && firstEpoch <= leaderEpoch && leaderEpoch <= epoch;
  }

  /** An epoch has one leader, so a replica cannot go back to an epoch or change sides in one. */
  boolean mayBecome(Kind next, int leaderEpoch) {
    boolean hasLed = kind == Kind.LEADER || ended.lastEpoch == epoch;
    return leaderEpoch > epoch || (leaderEpoch == epoch && hasLed == (next == Kind.LEADER));
  }

  ReplicaRole become(Kind next, int leaderEpoch, long highWatermark) {
    if (kind != Kind.LEADER) {
      return new ReplicaRole(next, leaderEpoch, leaderEpoch, ended);
    }
    return next == Kind.LEADER && leaderEpoch - epoch <= 1
        ? new ReplicaRole(next, leaderEpoch, firstEpoch, ended)
        : new ReplicaRole(
            next, leaderEpoch, leaderEpoch, new EndedLeadership(firstEpoch, epoch, highWatermark));
  }

  /**
   * @param highWatermark read before this role, so that a later leader cannot have set it
   */
  CommitStatus commitStatus(int leaderEpoch, long endOffset, long highWatermark) {
    if (leadsSince(leaderEpoch)) {
      return highWatermark >= endOffset ? CommitStatus.COMMITTED : CommitStatus.PENDING;
    }
    return ended.hasCommitted(leaderEpoch, endOffset)
        ? CommitStatus.COMMITTED
        : CommitStatus.FENCED;
  }

  @Override
  public String toString() {
    return switch (kind) {
      case NONE -> "neither leader nor follower";
      case LEADER -> "the leader in epoch " + epoch;
      case FOLLOWER -> "a follower in epoch " + epoch;
    };
  }
}
