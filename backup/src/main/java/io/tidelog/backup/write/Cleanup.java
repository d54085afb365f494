package io.tidelog.backup.write;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.BadObjectException;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.format.Run;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Deletes the points that are not listed or have expired, and the packs that no other point uses,
 * in small steps.
 *
 * <p>A later point uses only packs of its predecessor and packs with its own number, whoever writes
 * it. So what is unused at one point stays unused, and a stale writer deletes nothing that is
 * needed.
 */
final class Cleanup {
  private static final long MIN_SPARSE_BYTES = 1 << 20;

  private final Archive archive;

  /** A pack is used by the points from its own number to this one, as far as they were read. */
  private final Map<String, Long> lastUse = new HashMap<>();

  private final Set<Long> read = new HashSet<>();

  /** These may use any earlier pack. */
  private final NavigableSet<Long> unreadable = new TreeSet<>();

  private final Deque<Long> unlistedPoints = new ArrayDeque<>();
  private final Deque<String> unusedPacks = new ArrayDeque<>();
  private long unusedBytes;
  private final Set<String> sparse = new HashSet<>();
  private final Set<String> lost = new HashSet<>();

  Cleanup(Archive archive) {
    this.archive = archive;
  }

  void note(Point point) {
    point.runs().forEach(run -> lastUse.merge(run.pack(), point.number(), Math::max));
    read.add(point.number());
  }

  /** Whether the newest point uses less than a fourth of a pack. */
  boolean isSparse(String pack) {
    return sparse.contains(pack);
  }

  /** Whether a pack of the newest point is missing or too short. */
  boolean isLost(Run run) {
    return run != null && lost.contains(run.pack());
  }

  /** Does the next step, and returns whether the pass has more. */
  boolean step(Point newest, long nowMs, long retentionMs) throws IOException {
    if (!unlistedPoints.isEmpty()) {
      archive.deletePoint(unlistedPoints.remove());
    } else if (!unusedPacks.isEmpty()) {
      archive.deletePack(unusedPacks.remove());
    } else {
      NavigableSet<Long> listed = Thinning.unexpired(newest, nowMs, retentionMs);
      read.retainAll(listed);
      unreadable.retainAll(listed);
      for (long number : listed) {
        if (!read.contains(number) && !unreadable.contains(number)) {
          try {
            note(archive.point(number));
          } catch (BadObjectException e) {
            (e.isMissing() ? read : unreadable).add(number);
          }
          return true;
        }
      }
      plan(newest, listed);
    }
    return !unlistedPoints.isEmpty() || !unusedPacks.isEmpty();
  }

  /** What the pass has found and not deleted yet. */
  Pruning.Result planned() {
    return new Pruning.Result(unlistedPoints.size(), unusedPacks.size(), unusedBytes);
  }

  private void plan(Point newest, NavigableSet<Long> listed) throws IOException {
    NavigableSet<Long> stored = archive.pointsFrom(newest.firstOwn());
    if (stored.isEmpty() || stored.last() != newest.number()) {
      return; // A late write can take the number of a deleted point. Nothing continues from it.
    }
    Map<String, Long> packs = inspect(newest);
    stored.stream().filter(number -> !listed.contains(number)).forEach(unlistedPoints::add);
    unusedBytes = 0;
    for (String pack : packs.keySet()) {
      long first = Archive.numberOf(pack);
      if (first >= newest.firstOwn()
          && first <= newest.number()
          && unreadable.ceiling(first) == null
          && listed.ceiling(first) > lastUse.getOrDefault(pack, 0L)) {
        unusedPacks.add(pack);
        unusedBytes += packs.get(pack);
        lastUse.remove(pack);
      }
    }
  }

  /** Finds the sparse and the lost packs, and returns the sizes of all. */
  Map<String, Long> inspect(Point newest) throws IOException {
    Map<String, Long> packs = archive.packs();
    lost.clear();
    newest
        .runs()
        .filter(run -> packs.getOrDefault(run.pack(), 0L) < (long) run.position() + run.sizeBytes())
        .forEach(run -> lost.add(run.pack()));
    sparse.clear();
    newest
        .runs()
        .collect(Collectors.groupingBy(Run::pack, Collectors.summingLong(Run::sizeBytes)))
        .forEach((pack, usedBytes) -> {
          if (packs.getOrDefault(pack, 0L) > Math.max(MIN_SPARSE_BYTES, 4 * usedBytes)) {
            sparse.add(pack);
          }
        });
    return packs;
  }
}
