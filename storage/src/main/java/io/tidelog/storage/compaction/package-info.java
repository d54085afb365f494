/**
 * Job: compacts one log: decides whether compaction is due, finds the latest offset of each key,
 * and rewrites the segments without superseded records. A dry run counts instead of writing.
 *
 * <p>Start reading at: {@link io.tidelog.storage.compaction.CompactionPlan}, then {@link
 * io.tidelog.storage.compaction.LogCompaction}.
 *
 * <p>Uses: disk, record, record.compress, storage.checkpoint, storage.config, storage.heal,
 * storage.ids, storage.log, storage.loss, storage.scan, storage.segment, storage.txn, storage.view.
 *
 * <p>Threads: one for each compaction; the plan is pure.
 */
package io.tidelog.storage.compaction;
