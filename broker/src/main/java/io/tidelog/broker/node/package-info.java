/**
 * Job: the wiring of a node: parses its settings, builds its parts, starts them in order and shuts
 * them down.
 *
 * <p>Start reading at: {@link io.tidelog.broker.node.RunningNode}.
 *
 * <p>Uses: activity, broker, clock, config, controller, coordinator.group, coordinator.share,
 * coordinator.txn, disk, feature, handler, healing, health, lag, metadata, metrics,
 * metrics.snapshot, net, protocol, quota, replica, security.acl, security.auth, storage.checkpoint,
 * storage.config, storage.filecache, storage.ids, storage.log, storage.runtime, storage.store,
 * storage.tools.verify, storage.txn, Kafka's metadata image and feature names, slf4j.
 *
 * <p>Threads: one thread starts a node, and one at a time closes it. A node runs its event loops,
 * the background threads of its store, one thread each for metadata changes, groups and
 * transactions, and the threads of Kafka's coordinator runtime.
 */
package io.tidelog.broker.node;
