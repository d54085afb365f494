package io.tidelog.coordinator;

import java.util.function.Supplier;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime.CoordinatorState;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRuntimeMetrics;

/**
 * Drops the metrics of Kafka's coordinator runtime. The broker does not export them, and recording
 * them takes locks that all partitions share.
 */
public final class NoRuntimeMetrics implements CoordinatorRuntimeMetrics {
  @Override
  public void recordPartitionStateChange(CoordinatorState from, CoordinatorState to) {}

  @Override
  public void recordPartitionLoadSensor(long startMs, long endMs) {}

  @Override
  public void recordEventQueueTime(long durationMs) {}

  @Override
  public void recordEventProcessingTime(long durationMs) {}

  @Override
  public void recordEventPurgatoryTime(long durationMs) {}

  @Override
  public void recordLingerTime(long durationMs) {}

  @Override
  public void recordFlushTime(long durationMs) {}

  @Override
  public void recordThreadIdleTime(double durationMs) {}

  @Override
  public void recordBackgroundQueueTime(long durationMs) {}

  @Override
  public void recordBackgroundProcessingTime(long durationMs) {}

  @Override
  public void recordBackgroundThreadBusyTime(double durationMs) {}

  @Override
  public void registerEventQueueSizeGauge(Supplier<Integer> size) {}

  @Override
  public void registerBufferCacheSizeGauge(Supplier<Long> size) {}

  @Override
  public void recordBufferCacheDiscarded() {}

  @Override
  public void close() {}
}
