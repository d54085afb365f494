package io.tidelog.backup.write;

import io.tidelog.backup.format.Point;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** Which points are kept: all of the last hour, one in ten minutes for a day, then one an hour. */
final class Thinning {
  private static final long HOUR_MS = 3_600_000;
  private static final long DAY_MS = 24 * HOUR_MS;

  /** So that a program that deletes topics all the time cannot keep every point. */
  private static final int MAX_BEFORE_DELETIONS = 1000;

  private Thinning() {}

  /**
   * A point's age counts from its successor, because it had the current state until then.
   *
   * @param nowMs the time of the point that follows these
   */
  static List<Point.Entry> keep(
      List<Point.Entry> points, long firstOwn, long nowMs, long retentionMs) {
    Deque<Point.Entry> kept = new ArrayDeque<>();
    long nextMs = nowMs;
    int beforeDeletions = 0;
    for (int i = points.size() - 1; i >= 0; i--) {
      Point.Entry point = points.get(i);
      long ageMs = nowMs - nextMs;
      long stepMs = ageMs < HOUR_MS ? 1 : ageMs < DAY_MS ? HOUR_MS / 6 : HOUR_MS;
      boolean isLastOfStep = point.timeMs() / stepMs != nextMs / stepMs;
      beforeDeletions += point.precedesDeletion() ? 1 : 0;
      boolean isWanted =
          isLastOfStep || (point.precedesDeletion() && beforeDeletions <= MAX_BEFORE_DELETIONS);
      if (point.number() < firstOwn || (ageMs <= retentionMs && isWanted)) {
        kept.addFirst(point);
      }
      nextMs = point.timeMs();
    }
    return List.copyOf(kept);
  }
}
