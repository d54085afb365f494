package io.tidelog.metrics.snapshot;

import io.tidelog.config.ConfigLookup;
import io.tidelog.healing.Healer;
import io.tidelog.replica.FollowerReplica;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.SoleReplica;
import io.tidelog.replica.Topic;
import io.tidelog.replication.Leader;
import java.util.List;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/**
 * The replicas of a partition in a cluster, as broker ids.
 *
 * @param leader -1 if there is none
 * @param replicas the preferred leader first
 * @param adding those that a reassignment adds
 * @param removing those that a reassignment removes
 * @param minIsr min.insync.replicas, but at most the number of replicas that are past their first
 *     copy
 * @param stallReason why this broker's replica cannot be fetched; null if it can or is no follower
 * @param unavailable what this broker's replica lacks and cannot restore; null if nothing
 */
public record ReplicaSet(
    int partition,
    int leader,
    int leaderEpoch,
    List<Integer> replicas,
    List<Integer> isr,
    List<Integer> adding,
    List<Integer> removing,
    int minIsr,
    String stallReason,
    Healer.Unavailable unavailable) {

  /** The partitions of a topic, by index; empty on a single node. */
  public static List<ReplicaSet> of(MetadataCache cache, Topic topic) {
    if (topic.partitions().isEmpty() || topic.partitions().get(0) instanceof SoleReplica) {
      return List.of();
    }
    return evenOfSingleNode(cache, topic);
  }

  static List<ReplicaSet> evenOfSingleNode(MetadataCache cache, Topic topic) {
    int minIsr = minIsr(cache, topic.name());
    return topic.partitions().stream().map(partition -> of(partition, minIsr)).toList();
  }

  private static int minIsr(MetadataCache cache, String topic) {
    ConfigurationsImage configs = cache.image().configs();
    return cache
        .configs()
        .minInsyncReplicas(configs, configs.configMapForResource(ConfigLookup.topic(topic)));
  }

  private static ReplicaSet of(Partition partition, int minIsr) {
    PartitionRegistration state = partition.state();
    return new ReplicaSet(
        partition.index(),
        state.leader,
        state.leaderEpoch,
        Replicas.toList(state.replicas),
        Replicas.toList(partition.isr()),
        Replicas.toList(state.addingReplicas),
        Replicas.toList(state.removingReplicas),
        Math.min(minIsr, Leader.countedReplicas(state)),
        partition instanceof FollowerReplica following ? following.follower().stallReason() : null,
        Healer.unavailableIn(partition).orElse(null));
  }

  public boolean isOffline() {
    return leader < 0;
  }

  /** The number of replicas, without those that a reassignment adds. */
  public int replicationFactor() {
    return replicas.size() - adding.size();
  }

  /** As in Kafka, a replica that a reassignment adds is not expected to be in sync. */
  public boolean isUnderReplicated() {
    return isr.size() < replicationFactor();
  }

  /** Produce with acks=all is rejected. */
  public boolean isUnderMinIsr() {
    return isr.size() < minIsr;
  }

  /** Whether produce is rejected although all replicas that are not being added are in sync. */
  public boolean lacksOnlyAdded() {
    return isUnderMinIsr()
        && replicas.stream().allMatch(id -> isr.contains(id) || adding.contains(id));
  }

  public boolean isAtMinIsr() {
    return isr.size() == minIsr;
  }

  public boolean isReassigning() {
    return !adding.isEmpty() || !removing.isEmpty();
  }
}
