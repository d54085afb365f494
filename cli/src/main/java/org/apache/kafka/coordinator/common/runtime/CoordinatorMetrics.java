package org.apache.kafka.coordinator.common.runtime;

import com.yammer.metrics.core.MetricName;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.timeline.SnapshotRegistry;

/**
 * Replaces Kafka's class, which gets a metric's name from a class whose initializer starts the
 * JDK's MBean server.
 */
public abstract class CoordinatorMetrics {
  public static MetricName getMetricName(String group, String type, String name) {
    return new MetricName(group, type, name, null, group + ":type=" + type + ",name=" + name);
  }

  public abstract CoordinatorMetricsShard newMetricsShard(
      SnapshotRegistry snapshots, TopicPartition partition);

  public abstract void activateMetricsShard(CoordinatorMetricsShard shard);

  public abstract void deactivateMetricsShard(CoordinatorMetricsShard shard);

  public abstract void onUpdateLastCommittedOffset(TopicPartition partition, long offset);
}
