/**
 * Job: the share partitions that a broker leads: which records of a share group are available,
 * acquired or finished. This package is internal and may change.
 *
 * <p>{@code InFlightRecords} has the rules and does no I/O. {@code SharePartition} connects it to
 * the log, the share coordinator, the dead-letter topic and a timer.
 *
 * <p>Start reading at: {@code InFlightRecords}, then {@link io.tidelog.share.SharePartition}.
 *
 * <p>Uses: config, coordinator.share, disk, feature, health, metrics, protocol, record,
 * record.compress, replica, security.acl, storage.ids, storage.limit, storage.pace,
 * storage.runtime, storage.segment, storage.store, storage.view, Kafka's message and record
 * classes, slf4j.
 *
 * <p>Threads: none of its own. Each share partition has a lock, and is called from event loops, the
 * share coordinator and the scheduler. Cold reads run on a disk worker.
 */
package io.tidelog.share;
