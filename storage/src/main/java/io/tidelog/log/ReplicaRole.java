package io.tidelog.log;

/**
 * Who may change a replica's log.
 *
 * @param epoch the latest leader epoch that the replica has had a role in
 * @param lastLedEpoch the last epoch that it has stopped leading, or -1
 * @param lastLedHighWatermark the high watermark when it stopped
 */
record ReplicaRole(Kind kind, int epoch, int lastLedEpoch, long lastLedHighWatermark) {
  static final ReplicaRole INITIAL = new ReplicaRole(Kind.NONE, -1, -1, 0);

  enum Kind {
    NONE,
    LEADER,
    FOLLOWER
  }

  boolean is(Kind wanted, int leaderEpoch) {
    return kind == wanted && epoch == leaderEpoch;
  }

  /** An epoch has one leader, so a replica cannot go back to an epoch or change sides in one. */
  boolean mayBecome(Kind next, int leaderEpoch) {
    boolean hasLed = kind == Kind.LEADER || lastLedEpoch == epoch;
    return leaderEpoch > epoch || (leaderEpoch == epoch && hasLed == (next == Kind.LEADER));
  }

  ReplicaRole become(Kind next, int leaderEpoch, long highWatermark) {
    return kind == Kind.LEADER
        ? new ReplicaRole(next, leaderEpoch, epoch, highWatermark)
        : new ReplicaRole(next, leaderEpoch, lastLedEpoch, lastLedHighWatermark);
  }

  /**
   * @param highWatermark read before this role, so that a later leader cannot have set it
   */
  CommitStatus commitStatus(int leaderEpoch, long endOffset, long highWatermark) {
    if (is(Kind.LEADER, leaderEpoch)) {
      return highWatermark >= endOffset ? CommitStatus.COMMITTED : CommitStatus.PENDING;
    }
    return lastLedEpoch == leaderEpoch && lastLedHighWatermark >= endOffset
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
