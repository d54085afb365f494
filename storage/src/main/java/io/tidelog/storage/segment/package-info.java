/**
 * Job: one segment of a log: the {@code .log} file, the two sparse indexes that find offsets and
 * times in it, and the index of aborted transactions.
 *
 * <p>Start reading at: {@link io.tidelog.storage.segment.Segment}, {@link io.tidelog.storage.segment.OffsetIndex},
 * {@link io.tidelog.storage.scan.SoundWalk} for how reads skip corruption, and {@link
 * io.tidelog.storage.filecache.FileCache} for what bounds descriptors, index pages and maps.
 *
 * <p>Uses: record, disk.
 *
 * <p>Threads: one writer at a time (its log ensures that); any number of readers, without a lock. A
 * reader must not look past a position that the writer has published.
 */
package io.tidelog.storage.segment;
