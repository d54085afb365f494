package io.tidelog.cluster.raft;

/**
 * Decides from regular samples whether a node may have missed an election because of its own disk.
 * That is so while its Raft client is blocked, until it has caught up afterwards, and while it does
 * not apply what is committed. A node without a quorum is not stale. For one thread at a time.
 */
final class Staleness {
  /** Half of the time after which the other voters replace a blocked leader. */
  static final long LATE_MS = 1000;

  /** A node that fetches nothing new for so long has no active controller. */
  static final long MAX_CATCH_UP_MS = 30_000;

  private long dueEnd;
  private long dueSinceMs;
  private boolean isCatchingUp;
  private long blockedAtMs;

  /** Responses from before the blockage may have brought the log this far. */
  private long staleEnd;

  private LeaderEnd leaderEnd = new LeaderEnd(0, Long.MIN_VALUE);

  /** At this time the quorum's leader had committed its whole log, which ended at this offset. */
  record LeaderEnd(long offset, long atMs) {}

  void leaderEndedAt(LeaderEnd latest) {
    leaderEnd = latest;
  }

  /**
   * Returns whether the node is stale.
   *
   * @param isBlocked whether the Raft client has waited for the disk for {@link #LATE_MS}
   * @param committedEnd the high watermark that the Raft client knows
   * @param appliedEnd the offset after the last record that the node has applied
   */
  boolean sample(long nowMs, boolean isBlocked, long committedEnd, long appliedEnd) {
    if (appliedEnd >= dueEnd) {
      dueEnd = committedEnd;
      dueSinceMs = nowMs;
    } else if (nowMs - dueSinceMs >= LATE_MS) {
      dueEnd = Math.max(dueEnd, committedEnd); // The election may be anywhere in the backlog.
    }
    if (isBlocked) {
      isCatchingUp = true;
      blockedAtMs = nowMs;
    }
    long sinceBlockedMs = nowMs - blockedAtMs;
    // An idle controller writes nothing for seconds, but it serves fetches.
    boolean hasNews =
        appliedEnd > staleEnd
            || (leaderEnd.atMs >= blockedAtMs + LATE_MS && appliedEnd >= leaderEnd.offset);
    if (isCatchingUp && sinceBlockedMs < LATE_MS) {
      staleEnd = Math.max(committedEnd, appliedEnd);
    } else if ((hasNews && appliedEnd >= committedEnd) || sinceBlockedMs >= MAX_CATCH_UP_MS) {
      isCatchingUp = false;
    }
    return isCatchingUp || nowMs - dueSinceMs >= LATE_MS;
  }
}
