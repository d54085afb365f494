package io.tidelog.metrics.snapshot;

import io.tidelog.controller.ClusterControl;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * One reading of the high watermarks of partitions in a cluster. It asks their leaders, because a
 * local follower may be far behind. Not thread-safe.
 */
public final class HighWatermarks {
  private final MetadataCache cache;
  private final ClusterControl cluster;
  private final Set<TopicPartition> asked = new HashSet<>();
  private final Map<TopicPartition, Long> known = new HashMap<>();

  /** These brokers are not asked again, so that each delays the reading only once. */
  private final Set<Integer> silent = new HashSet<>();

  public HighWatermarks(MetadataCache cache, ClusterControl cluster) {
    this.cache = cache;
    this.cluster = cluster;
  }

  /** Reads those of these partitions that it has not read before. Waits at most a second. */
  public void read(Collection<TopicPartition> partitions) throws InterruptedException {
    Map<Integer, List<TopicPartition>> byLeader = new HashMap<>();
    for (TopicPartition name : partitions) {
      Partition partition =
          cache.find(name.topic()).flatMap(topic -> topic.partition(name.partition())).orElse(null);
      if (partition == null || !asked.add(name)) {
        continue;
      }
      int leaderId = partition.state().leader;
      if (partition.isLeader()) {
        if (partition.isHighWatermarkCurrent()) {
          known.put(name, partition.log().view().highWatermark());
        }
      } else if (leaderId >= 0 && !silent.contains(leaderId)) {
        byLeader.computeIfAbsent(leaderId, first -> new ArrayList<>()).add(name);
      }
    }
    Map<Integer, Map<TopicPartition, Long>> reported =
        RemoteOffsets.highWatermarks(cluster, byLeader);
    reported.values().forEach(known::putAll);
    byLeader.keySet().stream().filter(id -> !reported.containsKey(id)).forEach(silent::add);
  }

  /** Empty if the partition has no leader, or its leader did not report it. */
  public OptionalLong of(TopicPartition partition) {
    Long offset = known.get(partition);
    return offset == null ? OptionalLong.empty() : OptionalLong.of(offset);
  }
}
