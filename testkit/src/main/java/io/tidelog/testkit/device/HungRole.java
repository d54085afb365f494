package io.tidelog.testkit.device;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.jspecify.annotations.NullMarked;

/** What the node whose disk hangs does, in a cluster of the nodes 1, 2 and 3. */
@NullMarked
public enum HungRole {
  /** It leads one of three partitions, and follows the others. */
  LEADER,
  FOLLOWER,
  /** As {@link #LEADER}, and it is the active controller. */
  CONTROLLER;

  public int node(int activeController) {
    return this == CONTROLLER ? activeController : next(activeController);
  }

  /** Another node. */
  public static int next(int node) {
    return node % 3 + 1;
  }

  /** A topic in which the node has this role. */
  public NewTopic topic(int node) {
    Map<Integer, List<Integer>> replicas = new HashMap<>();
    for (int partition = 0; partition < TimedProducers.PARTITIONS; partition++) {
      int leader = this == FOLLOWER && partition + 1 == node ? next(node) : partition + 1;
      replicas.put(partition, List.of(leader, next(leader), next(next(leader))));
    }
    return new NewTopic(name().toLowerCase(Locale.ROOT), replicas)
        .configs(Map.of("min.insync.replicas", "2"));
  }
}
