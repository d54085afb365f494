package io.tidelog.it.cluster;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Decides which replicas of a partition one round may damage, so that every acknowledged record
 * keeps a valid copy.
 *
 * <ul>
 *   <li>An old record, from before the round, is valid on all three replicas. Two may lose it.
 *   <li>A new record is on at least two replicas, but nobody knows which. One may lose it.
 * </ul>
 *
 * A replica that a reassignment adds is never damaged, because it may replace the intact one.
 */
final class Copies {
  private static final int NOBODY = -1;

  private final List<Integer> replicas;
  private final long oldEnd;
  private final Set<Integer> damaged = new HashSet<>();
  private int losesNew = NOBODY;

  /**
   * @param oldEnd each of the replicas has served all records below this offset
   */
  Copies(List<Integer> replicas, long oldEnd) {
    this.replicas = replicas;
    this.oldEnd = oldEnd;
  }

  List<Integer> replicas() {
    return replicas;
  }

  long oldEnd() {
    return oldEnd;
  }

  boolean mayLoseOld(int id) {
    return replicas.contains(id) && (damaged.contains(id) || damaged.size() < replicas.size() - 1);
  }

  boolean mayLoseAll(int id) {
    return mayLoseOld(id) && (losesNew == NOBODY || losesNew == id);
  }

  void lost(int id, boolean alsoNew) {
    if (!(alsoNew ? mayLoseAll(id) : mayLoseOld(id))) {
      throw new IllegalStateException("Node " + id + " may have the last copy of a record");
    }
    damaged.add(id);
    losesNew = alsoNew ? id : losesNew;
  }
}
