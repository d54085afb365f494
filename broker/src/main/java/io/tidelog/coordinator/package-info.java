/**
 * Job: what the three coordinators have in common: starting on first use, and the loader, writer
 * and timer that connect Kafka's coordinator runtime to the logs of an internal topic. In a cluster
 * they follow the leadership of its partitions, and send requests to other brokers.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.coordinator.LazyCoordinator}, then {@link
 * io.tidelog.coordinator.StateLoader} and {@link io.tidelog.coordinator.StateWriter}.
 *
 * <p>Uses: config, protocol, record, replica, storage.append, storage.config, storage.ids,
 * storage.limit, storage.log, storage.producer, storage.runtime, storage.scan, storage.view,
 * Kafka's runtime classes, slf4j.
 *
 * <p>Threads: the threads of Kafka's runtime own the state and append to the logs. Each coordinator
 * has one more thread that starts it and loads its logs.
 */
package io.tidelog.coordinator;
