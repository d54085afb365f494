/**
 * Job: compacts one log: decides whether compaction is due, finds the latest offset of each key,
 * and rewrites the segments without superseded records. A dry run counts instead of writing.
 *
 * <p>Start reading at: {@link io.tidelog.storage.compaction.CompactionPlan}, then {@link
 * io.tidelog.storage.compaction.LogCompaction}.
 *
 * <p>Uses: log, segment, record, record.compress, disk.
 *
 * <p>Threads: one for each compaction; the plan is pure.
 */
package io.tidelog.storage.compaction;
