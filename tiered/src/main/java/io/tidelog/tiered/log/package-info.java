/**
 * Job: keeps the remote log of each tiered partition: uploads, local and total retention, deletion,
 * reads, and where a replica continues that lacks records.
 *
 * <p>These always hold:
 *
 * <ol>
 *   <li>Only sealed, flushed and valid segments below the last stable offset are uploaded.
 *   <li>A local segment is deleted only if finished remote segments have all its offsets from the
 *       log start offset on, in the replica's own leader epochs, and this node finds them in its
 *       store.
 *   <li>A finished segment is deleted only if it is below the log start offset, or damaged and
 *       uploaded again, or outside the leader's epochs and past retention.ms, or its topic was
 *       deleted or has asked for that.
 *   <li>An unfinished upload is deleted only if no replica can need it, even if it finishes now.
 *   <li>Objects are deleted only tidelog.remote.delete.delay.ms after that was recorded.
 *   <li>A leader that may lack records serves nothing until it continues after the remote log.
 *   <li>A follower never starts above its leader's log start offset, and restarts only at the end
 *       of a remote segment, with that segment's epochs and producers.
 *   <li>Offsets count as neither local nor remote only after a built-in store was listed.
 *   <li>No call of the store runs on a thread that local clients need.
 * </ol>
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.tiered.log.Tier}, then {@code TierPlanner} and {@code
 * Lineage}.
 *
 * <p>Uses: config, feature, healing, health, metadata, metrics, objectstore, objectstore.owner,
 * replica, security.acl, storage.checkpoint, storage.config, storage.epoch, storage.heal,
 * storage.ids, storage.log, storage.pace, storage.producer, storage.retention, storage.runtime,
 * storage.scan, storage.segment, storage.store, storage.tier, storage.view, tiered.layout,
 * tiered.metadata, tiered.read, Kafka's storage API, slf4j.
 *
 * <p>Threads: the broker's background threads decide and change local logs, one plan at a time. The
 * store is called on {@code tidelog-remote-copy-N}, {@code tidelog-remote-delete-N} and the
 * reader's threads.
 */
package io.tidelog.tiered.log;
