package io.tidelog.metrics.snapshot;

import io.tidelog.metrics.Traffic;
import java.util.List;

/** A topic's traffic and partitions. Internal: not part of the released API. */
public record TopicStats(String name, Traffic traffic, List<PartitionStats> partitions) {}
