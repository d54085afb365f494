/**
 * Job: the control side of share groups. It hosts Kafka's share coordinator on the logs of {@code
 * __share_group_state}, routes each call to the broker that coordinates its share partition,
 * resolves a group's settings and appends dead letters.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.coordinator.share.ShareCoordination}, then {@code
 * StateCalls}.
 *
 * <p>Uses: config, controller, coordinator, disk, metadata, replica, storage.config, storage.limit,
 * storage.pace, storage.runtime, storage.store, storage.txn, Kafka's share coordinator, slf4j.
 *
 * <p>Threads: every call returns a future at once. {@code EventQueues} gives the state of a
 * partition to one thread at a time: one of its pool, or the caller of a small write.
 */
package io.tidelog.coordinator.share;
