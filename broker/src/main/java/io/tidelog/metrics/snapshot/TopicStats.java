package io.tidelog.metrics.snapshot;

import io.tidelog.metrics.Traffic;
import java.util.List;

/**
 * A topic's traffic and partitions.
 *
 * @param partitions those of which this broker has a replica
 * @param reported the partitions that this broker leads, and on the unfenced broker with the lowest
 *     id those without a leader, so that a sum over all brokers counts each once
 */
public record TopicStats(
    String name,
    Traffic traffic,
    int partitionCount,
    List<PartitionStats> partitions,
    List<ReplicaSet> reported) {}
