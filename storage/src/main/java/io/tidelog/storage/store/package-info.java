/**
 * Job: the embeddable API: many partitions over data directories, with their background work,
 * settings and events.
 *
 * <p>Start reading at: {@link io.tidelog.storage.store.LogStore}.
 *
 * <p>Uses: log, recovery, retention, compaction, segment, checkpoint, record.compress, text, disk.
 *
 * <p>Threads: a store is shared by all threads. Background work runs on its scheduler, and the
 * syncs of the logs on a lane of it.
 */
package io.tidelog.storage.store;
