package io.tidelog.console.pages;

import io.tidelog.console.backend.Peers;
import io.tidelog.metrics.snapshot.ReplicaSet;
import java.util.List;
import java.util.Map;

/**
 * The leader and the replicas of a partition in a cluster.
 *
 * @param leader null if there is none
 * @param state the worst that applies: offline, unavailable, under-min-isr, under-replicated,
 *     reassigning, ok
 * @param replicas the preferred leader first
 * @param stallReason why this broker's replica cannot be fetched, or null
 * @param unavailable what this broker's replica lacks and cannot restore, or null
 */
record Replication(
    Integer leader,
    int leaderEpoch,
    int minIsr,
    String state,
    List<Replica> replicas,
    String stallReason,
    UnavailableOffsets unavailable) {
  static final String OK = "ok";

  /**
   * @param move adding or removing during a reassignment, otherwise null
   * @param logEndOffset null if it is unknown
   * @param lag the leader's log end offset minus this one; null if either is unknown
   */
  record Replica(
      int broker, boolean inSync, boolean fenced, String move, Long logEndOffset, Long lag) {}

  /**
   * @param ends the log end offsets that are known, by broker id
   */
  static Replication of(ReplicaSet set, Peers peers, Map<Integer, Long> ends) {
    Long leaderEnd = ends.get(set.leader());
    return new Replication(
        set.isOffline() ? null : set.leader(),
        set.leaderEpoch(),
        set.minIsr(),
        stateOf(set),
        set.replicas().stream()
            .map(id ->
                new Replica(
                    id,
                    set.isr().contains(id),
                    !peers.isAlive(id),
                    set.adding().contains(id)
                        ? "adding"
                        : set.removing().contains(id) ? "removing" : null,
                    ends.get(id),
                    lag(leaderEnd, ends.get(id))))
            .toList(),
        set.stallReason(),
        set.unavailable() == null ? null : UnavailableOffsets.of(set.unavailable()));
  }

  /** The offsets are not read at the same moment, so a follower may seem to be ahead. */
  private static Long lag(Long leaderEnd, Long end) {
    return leaderEnd == null || end == null ? null : Math.max(0, leaderEnd - end);
  }

  static String stateOf(ReplicaSet set) {
    if (set.isOffline()) {
      return "offline";
    }
    if (set.unavailable() != null) {
      return "unavailable";
    }
    if (set.isUnderMinIsr()) {
      return "under-min-isr";
    }
    if (set.isUnderReplicated()) {
      return "under-replicated";
    }
    return set.isReassigning() ? "reassigning" : OK;
  }
}
