/**
 * Job: a log in a cluster: its role in a leader epoch, the high watermark that is set from outside,
 * and a follower's appends and truncations.
 *
 * <p>Start reading at: {@link io.tidelog.storage.replica.LogReplica}, then {@code ReplicaRole}.
 *
 * <p>Uses: disk, record, storage.append, storage.checkpoint, storage.config, storage.epoch,
 * storage.heal, storage.ids, storage.log, storage.producer, storage.scan, storage.segment,
 * storage.txn, storage.view.
 *
 * <p>Threads: any. The role changes under the log's append lock.
 */
package io.tidelog.storage.replica;
