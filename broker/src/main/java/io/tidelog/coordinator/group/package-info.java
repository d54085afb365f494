/**
 * Job: groups and their committed offsets. It hosts Kafka's group coordinator for the classic,
 * consumer, streams and share protocols on the logs of {@code __consumer_offsets}.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.coordinator.group.Groups}, then {@code RunningGroups}.
 *
 * <p>Uses: config, controller, coordinator, coordinator.share, coordinator.txn, disk, metadata,
 * metrics, protocol, replica, security.acl, storage.ids, storage.limit, storage.log,
 * storage.producer, storage.store, storage.view, Kafka's group classes, slf4j.
 *
 * <p>Threads: every call returns a future at once. {@code EventQueues} gives the state of a
 * partition to one thread at a time: one of its pool, the caller of a small offset commit, a
 * classic heartbeat or a reading of the lag, or the thread that raises the high watermark.
 */
package io.tidelog.coordinator.group;
