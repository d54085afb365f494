package io.tidelog.cluster.raft;

import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Decides from regular samples whether a node may have missed an election because it was stalled.
 * That is so while its Raft client is blocked or its process is paused, until it has caught up
 * afterwards, and while it does not apply what is committed. A node without a quorum is not stale.
 * One thread samples, and any thread may ask.
 *
 * <p>Its invariant: <b>while the quorum has a leader, a stall ends only when the node has applied
 * all that was committed during it.</b> A follower's own high watermark does not show that, because
 * it never exceeds the part of the log that the follower has fetched.
 */
@NullMarked
final class Staleness {
  /** Half of the time after which the other voters replace a blocked leader. */
  static final long LATE_MS = 1000;

  /** So long without a sample, the whole process has stood still. */
  static final long PAUSE_MS = 3000;

  /** A node whose fetches fail for so long has no active controller. */
  static final long MAX_CATCH_UP_MS = 30_000;

  /** A fetch that the quorum's leader has served, with that leader's high watermark. */
  record Fetch(long sentMs, long highWatermark) {}

  /**
   * What a node knows of its metadata log.
   *
   * @param isBlocked whether the Raft client has waited for the disk for {@link #LATE_MS}
   * @param committedEnd the high watermark that the Raft client knows
   * @param appliedEnd the offset after the last record that the node has applied
   */
  record Sample(
      boolean isBlocked,
      boolean isLeader,
      long committedEnd,
      long appliedEnd,
      Optional<Fetch> lastFetch) {}

  private long dueEnd;
  private long dueSinceMs;
  private boolean isCatchingUp;
  private long stalledAtMs;

  /** Fetches from before the stall may have brought a leader's high watermark this far. */
  private long staleEnd;

  private volatile boolean wasStale;
  private volatile long sampledMs;

  Staleness(long nowMs) {
    sampledMs = nowMs;
  }

  /** After a pause, requests are served before the next sample. */
  boolean isStale(long nowMs) {
    return nowMs - sampledMs >= PAUSE_MS || wasStale;
  }

  void sample(long nowMs, Sample node) {
    if (node.appliedEnd >= dueEnd) {
      dueEnd = node.committedEnd;
      dueSinceMs = nowMs;
    } else if (nowMs - dueSinceMs >= LATE_MS) {
      dueEnd = Math.max(dueEnd, node.committedEnd); // The election may be anywhere in the backlog.
    }
    if (node.isBlocked || nowMs - sampledMs >= PAUSE_MS) {
      isCatchingUp = true;
      stalledAtMs = nowMs;
    }
    if (isCatchingUp) {
      if (nowMs - stalledAtMs < LATE_MS) {
        staleEnd = Math.max(node.committedEnd, node.appliedEnd);
      }
      Optional<Fetch> later = node.lastFetch.filter(fetch -> fetch.sentMs > stalledAtMs);
      boolean hasCaughtUp =
          node.isLeader
              ? node.committedEnd > staleEnd && node.appliedEnd >= node.committedEnd
              : later.filter(fetch -> node.appliedEnd >= fetch.highWatermark).isPresent();
      long silenceMs = nowMs - later.map(Fetch::sentMs).orElse(stalledAtMs);
      isCatchingUp = !hasCaughtUp && silenceMs < MAX_CATCH_UP_MS;
    }
    wasStale = isCatchingUp || nowMs - dueSinceMs >= LATE_MS;
    sampledMs = nowMs; // Last, so that no thread sees the end of a pause without its verdict.
  }
}
