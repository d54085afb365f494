/**
 * Job: repairs a damaged data directory from its valid batches. It lists every step and every lost
 * offset first, keeps a copy of all that it removes or replaces, and can be interrupted and run
 * again.
 *
 * <p>Start reading at: {@link io.tidelog.storage.tools.repair.Repair}, then {@link
 * io.tidelog.storage.tools.repair.PartitionRepair} and {@link
 * io.tidelog.storage.tools.repair.SegmentRepair}.
 *
 * <p>Uses: disk, record, storage.checkpoint, storage.config, storage.epoch, storage.filecache,
 * storage.ids, storage.journal, storage.loss, storage.producer, storage.recovery, storage.scan,
 * storage.segment, storage.tools.verify, storage.txn.
 *
 * <p>Threads: one, which holds the directory's lock while it changes files.
 */
package io.tidelog.storage.tools.repair;
