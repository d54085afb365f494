package io.tidelog.console.pages;

import io.tidelog.console.backend.Cluster;
import io.tidelog.console.backend.Measures;
import io.tidelog.console.backend.Measures.Measure;
import io.tidelog.console.backend.PartitionData;
import io.tidelog.console.backend.TopicData;
import io.tidelog.metrics.snapshot.ReplicaSet;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.TopicPartition;

/**
 * A topic with the totals of its partitions.
 *
 * @param offsets the sum of end offset minus start offset. It is the number of records, unless
 *     compaction or transaction markers left gaps. Null if no partition is known.
 * @param sizeBytes of one replica of each partition; null if none is known
 * @param unknownPartitions those that the offsets or the size lack, because a broker is missing
 * @param offlinePartitions those without a leader. Outside a cluster, those whose log the broker
 *     closed after a disk failure, or whose files cannot be read.
 * @param localPartitions those with a replica here
 * @param replicationFactor the lowest of its partitions; null outside a cluster
 */
record TopicRow(
    String name,
    String id,
    boolean internal,
    int partitions,
    Long offsets,
    Long sizeBytes,
    int unknownPartitions,
    int offlinePartitions,
    int localPartitions,
    Integer replicationFactor,
    long underReplicatedPartitions,
    boolean compacted) {

  static List<TopicRow> of(Cluster cluster, List<TopicData> topics) throws IOException {
    Measures measures =
        cluster.measure(
            topics.stream().flatMap(topic -> topic.names().stream()).toList(),
            Measure.START,
            Measure.END,
            Measure.SIZE);
    return topics.stream().map(topic -> of(cluster, topic, measures)).toList();
  }

  private static TopicRow of(Cluster cluster, TopicData topic, Measures measures) {
    long offsets = 0;
    long sizeBytes = 0;
    int unknown = 0;
    int offline = 0;
    for (TopicPartition name : topic.names()) {
      Long count = measures.offsets(name);
      Long size = measures.get(name, Measure.SIZE);
      if (measures.error(name) != null) {
        offline++;
      } else if (count == null || size == null) {
        unknown++;
      } else {
        offsets += Math.min(count, Long.MAX_VALUE - offsets);
        sizeBytes += size;
        offline += topic.find(name.partition()).filter(TopicRow::isOffline).isPresent() ? 1 : 0;
      }
    }
    boolean isKnown = unknown == 0 || unknown < topic.partitionCount();
    List<ReplicaSet> sets = topic.replicaSets();
    return new TopicRow(
        topic.name(),
        topic.id(),
        topic.isInternal(),
        topic.partitionCount(),
        isKnown ? offsets : null,
        isKnown ? sizeBytes : null,
        unknown,
        sets.isEmpty() ? offline : (int) sets.stream().filter(ReplicaSet::isOffline).count(),
        topic.partitions().size(),
        sets.stream().map(ReplicaSet::replicationFactor).min(Integer::compare).orElse(null),
        sets.stream().filter(set -> !set.isOffline() && set.isUnderReplicated()).count(),
        cluster.isCompacted(topic));
  }

  static boolean isOffline(PartitionData partition) {
    return partition.log().map(log -> log.isClosed()).orElse(false);
  }
}
