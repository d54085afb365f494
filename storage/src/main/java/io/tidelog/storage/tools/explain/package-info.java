/**
 * Job: answers questions about the files of a data directory, with the reasons: why a segment is
 * still here, whether compaction is due, what holds the last stable offset, where an offset is
 * stored, what a byte means. Reads only, takes no lock, and may be used while a broker runs on the
 * directory.
 *
 * <p>Start reading at: {@link io.tidelog.storage.readonly.ReadOnlyPartition#find}, then {@link
 * io.tidelog.storage.tools.explain.RetentionExplanation}.
 *
 * <p>Uses: disk, record, record.compress, storage.checkpoint, storage.compaction, storage.config,
 * storage.ids, storage.journal, storage.producer, storage.readonly, storage.recovery,
 * storage.retention, storage.scan, storage.segment, storage.text, storage.view.
 *
 * <p>Threads: one for each question.
 */
package io.tidelog.storage.tools.explain;
