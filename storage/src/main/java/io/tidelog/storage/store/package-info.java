/**
 * Job: many partitions over data directories, with their background work, settings and events.
 *
 * <p>Start reading at: {@link io.tidelog.storage.store.LogStore}.
 *
 * <p>Uses: disk, record.compress, storage.append, storage.checkpoint, storage.compaction,
 * storage.config, storage.filecache, storage.heal, storage.ids, storage.journal, storage.log,
 * storage.loss, storage.move, storage.producer, storage.recovery, storage.replica,
 * storage.retention, storage.runtime, storage.scan, storage.segment, storage.text, storage.txn,
 * storage.view.
 *
 * <p>Threads: a store is shared by all threads. Background work runs on its scheduler, and the
 * syncs of the logs on a lane of it.
 */
package io.tidelog.storage.store;
