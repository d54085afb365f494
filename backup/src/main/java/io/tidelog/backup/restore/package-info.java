/**
 * Job: checks restore points, and turns one into a data directory or into the records of a topic.
 * Only a clone changes the store: it deletes the packs that it has applied. A directory gets its
 * identity last, so no broker serves a part.
 *
 * <p>Start reading at: {@link io.tidelog.backup.restore.Restore}.
 *
 * <p>Uses: backup.format, config, disk, inspect, metadata, objectstore.owner, record,
 * record.compress, storage.checkpoint, storage.config, storage.heal, storage.ids, storage.log,
 * storage.producer, storage.replica, storage.retention, storage.runtime, storage.segment,
 * storage.store, storage.txn, storage.view.
 *
 * <p>Threads: the caller's, a pool that downloads ahead of it, and one that flushes behind it.
 */
package io.tidelog.backup.restore;
