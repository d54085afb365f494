package io.tidelog.console.pages;

import io.tidelog.console.backend.PartitionData;
import io.tidelog.console.backend.TopicData;
import io.tidelog.metrics.snapshot.ReplicaSet;
import java.io.IOException;
import java.util.List;

/**
 * A topic with the totals of its partitions.
 *
 * @param offsets the sum of end offset minus start offset. It is the number of records, unless
 *     compaction or transaction markers left gaps.
 * @param offlinePartitions those without a leader. Outside a cluster, those whose log the broker
 *     closed after a disk failure, or whose files cannot be read.
 * @param localPartitions those with a replica here, which the offsets and the size count
 * @param replicationFactor the lowest of its partitions; null outside a cluster
 */
record TopicRow(
    String name,
    String id,
    boolean internal,
    int partitions,
    long offsets,
    long sizeBytes,
    int offlinePartitions,
    int localPartitions,
    Integer replicationFactor,
    long underReplicatedPartitions) {

  static TopicRow of(TopicData topic) {
    long offsets = 0;
    long sizeBytes = 0;
    int offline = 0;
    for (PartitionData partition : topic.partitions()) {
      try {
        offsets +=
            Math.min(partition.endOffset() - partition.startOffset(), Long.MAX_VALUE - offsets);
        sizeBytes += partition.sizeBytes();
        offline += isOffline(partition) ? 1 : 0;
      } catch (IOException unreadable) {
        offline++;
      }
    }
    List<ReplicaSet> sets = topic.replicaSets();
    return new TopicRow(
        topic.name(),
        topic.id(),
        topic.isInternal(),
        topic.partitionCount(),
        offsets,
        sizeBytes,
        sets.isEmpty() ? offline : (int) sets.stream().filter(ReplicaSet::isOffline).count(),
        topic.partitions().size(),
        sets.stream().map(ReplicaSet::replicationFactor).min(Integer::compare).orElse(null),
        sets.stream().filter(set -> !set.isOffline() && set.isUnderReplicated()).count());
  }

  static List<TopicRow> of(List<TopicData> topics) {
    return topics.stream().map(TopicRow::of).toList();
  }

  static boolean isOffline(PartitionData partition) {
    return partition.log().map(log -> log.isClosed()).orElse(false);
  }
}
