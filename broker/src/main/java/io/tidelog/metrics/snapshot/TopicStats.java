package io.tidelog.metrics.snapshot;

import io.tidelog.metrics.Traffic;
import java.util.List;

/**
 * A topic's traffic and partitions.
 *
 * @param partitions those of which this broker has a replica
 */
public record TopicStats(
    String name, Traffic traffic, int partitionCount, List<PartitionStats> partitions) {}
