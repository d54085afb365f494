/**
 * Job: reads the state of a running broker for metrics, health checks and the console: its
 * counters, partitions, directories and open transactions. Nothing here is loaded until somebody
 * asks. This package is internal and may change.
 *
 * <p>Start reading at: {@link io.tidelog.metrics.snapshot.BrokerMonitor}.
 *
 * <p>Uses: config, controller, coordinator.txn, disk, healing, metadata, metrics, net, protocol,
 * replica, replication, storage.compaction, storage.config, storage.ids, storage.journal,
 * storage.limit, storage.log, storage.store, storage.text, storage.view, Kafka's message classes,
 * slf4j.
 *
 * <p>Threads: it runs none. Any thread except an event loop may call it. It takes no lock that an
 * append or a fetch needs, and gives a coordinator only a few reads at a time.
 */
package io.tidelog.metrics.snapshot;
