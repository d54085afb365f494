/**
 * Job: one segment of a log: the {@code .log} file, the two sparse indexes that find offsets and
 * times in it, and the index of aborted transactions.
 *
 * <p>Start reading at: {@link io.tidelog.storage.segment.Segment}, then {@link
 * io.tidelog.storage.segment.SegmentBatches} for how an offset is found, and {@code OffsetIndex}.
 *
 * <p>Uses: disk, record, storage.filecache, storage.ids, storage.scan.
 *
 * <p>Threads: one writer at a time (its log ensures that); any number of readers, without a lock. A
 * reader must not look past a position that the writer has published.
 */
package io.tidelog.storage.segment;
