package io.tidelog.metrics.snapshot;

import io.tidelog.healing.Healer;
import io.tidelog.replica.FollowerReplica;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.ReplicaManager;
import io.tidelog.replica.Topic;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The replication of one broker's partitions.
 *
 * @param followed the partitions that it follows, once their leader has responded
 * @param stalled how many followers keep failing to fetch
 */
public record ReplicationStats(
    List<Followed> followed,
    int stalled,
    long isrShrinks,
    long isrExpands,
    List<Healer.Unavailable> unavailable,
    long givenUpOffsets) {
  static final ReplicationStats SINGLE_NODE =
      new ReplicationStats(List.of(), 0, 0, 0, List.of(), 0);

  /**
   * A partition that this broker follows.
   *
   * @param lag how far the log ends below the high watermark in the leader's last response
   */
  public record Followed(String topic, int partition, long lag) {}

  static ReplicationStats of(MetadataCache cache, ReplicaManager manager) {
    List<Followed> followed = new ArrayList<>();
    int stalled = 0;
    for (Topic topic : cache.all().stream().sorted(Comparator.comparing(Topic::name)).toList()) {
      for (ReplicaSet replicas : ReplicaSet.of(cache, topic)) {
        Partition partition = topic.partitions().get(replicas.partition());
        long lag = partition instanceof FollowerReplica following ? following.follower().lag() : -1;
        stalled += replicas.stallReason() == null ? 0 : 1;
        if (lag >= 0) {
          followed.add(new Followed(topic.name(), partition.index(), lag));
        }
      }
    }
    return new ReplicationStats(
        followed,
        stalled,
        manager.isrShrinks(),
        manager.isrExpands(),
        manager.healer().unavailable(),
        manager.healer().givenUpOffsets());
  }
}
