/**
 * Job: the public API for running a broker. It builds a broker from its settings, starts it and
 * shuts it down.
 *
 * <p>Start reading at: {@link io.tidelog.broker.Broker}.
 *
 * <p>Uses: activity, clock, config, controller, coordinator.group, coordinator.share,
 * coordinator.txn, disk, feature, handler, health, lag, metadata, metrics, metrics.snapshot, net,
 * protocol, quota, replica, replication, security.acl, security.auth, storage.checkpoint,
 * storage.config, storage.filecache, storage.ids, storage.log, storage.runtime, storage.store,
 * storage.tools.verify, storage.txn, Kafka's metadata image and feature names, slf4j.
 *
 * <p>Threads: one thread calls start and close; any thread may call the getters. A broker runs its
 * event loops, the background threads of its store, one thread each for metadata changes, groups
 * and transactions, and the threads of Kafka's coordinator runtime. No thread is left after close.
 */
package io.tidelog.broker;
