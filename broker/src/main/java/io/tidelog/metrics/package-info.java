/**
 * Job: the counters and histograms that a broker updates while it serves requests. They are plain
 * numbers without names or labels; {@code io.tidelog.metrics.snapshot} reads them. This package is
 * internal and may change.
 *
 * <p>Start reading at: {@link io.tidelog.metrics.BrokerMetrics}, then {@code LoopMetrics}.
 *
 * <p>Uses: disk, net, protocol, storage.store, Kafka's message, image and metrics classes, slf4j.
 *
 * <p>Threads: each event loop is the only writer of its own counters, and takes no lock. All loops
 * share the counters of a topic. Any thread may read; a reading is not atomic across counters.
 */
package io.tidelog.metrics;
