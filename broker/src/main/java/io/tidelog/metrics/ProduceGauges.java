package io.tidelog.metrics;

/** The produce requests of a broker at this moment. Thread-safe. */
public interface ProduceGauges {
  /** Those that wait for replicas or a sync. */
  int delayedProduces();
}
