/**
 * Job: one partition: appends, reads, rolls, flushes and truncates, and publishes its offsets as
 * one immutable view.
 *
 * <p>Start reading at: these twelve files, in this order. They are the log. The other files of this
 * package handle special cases, and the packages above add healing, replicas and tiering.
 *
 * <ol>
 *   <li>{@link io.tidelog.storage.log.PartitionLog}: the operations.
 *   <li>{@link io.tidelog.storage.view.LogView}: the segments and offsets that a reader sees.
 *   <li>{@code LogState}: the two locks, and the only place that publishes a view.
 *   <li>{@link io.tidelog.storage.append.Offer}: a batch on its way in, and its validation.
 *   <li>{@link io.tidelog.storage.log.LogAppender}: assigns offsets, writes and rolls.
 *   <li>{@code Admission}: rejects a stale leader or producer, and recognizes a duplicate.
 *   <li>{@link io.tidelog.storage.segment.Segment}: one {@code .log} file.
 *   <li>{@code segment.SegmentIndexes}: adds a batch to the offset index and the time index.
 *   <li>{@link io.tidelog.storage.log.LogReader}: finds the segment of an offset.
 *   <li>{@link io.tidelog.storage.segment.SegmentBatches}: finds the batch within that segment.
 *   <li>{@link io.tidelog.storage.log.LogSyncs}: decides when a flush runs, and who shares it.
 *   <li>{@code Flusher}: syncs the files, and advances the recovery point.
 * </ol>
 *
 * <ul>
 *   <li><b>An append.</b> {@code PartitionLog.append} wraps its batch in an {@link
 *       io.tidelog.storage.append.Offer}, which also carries the result. {@code
 *       LogAppender.appendOffers} validates it without a lock: {@code record.BatchValidator} checks
 *       the CRC and the records. Under the append lock, {@code writeRun} lets {@code Admission}
 *       check the leader epoch and the producer, assigns the offsets and writes to the active
 *       segment, which adds the batch to its indexes. Then {@code LogState.publish} installs a view
 *       with the new log end offset. On a single node that view has the new high watermark too,
 *       unless that must wait for a sync.
 *   <li><b>A sync.</b> With fsync durability, {@code LogAppender.afterAppend} requests a flush from
 *       {@code LogSyncs}. All appends that arrive before it begins share it. {@code
 *       LogSyncs.runFlush} calls {@code LogState.syncAndCommit}, in which {@code Flusher} syncs the
 *       segment. After a roll, {@code syncRecordsAhead} first syncs only the records. A single node
 *       then publishes the new high watermark, which acknowledges the records. In a cluster, the
 *       leader does that when the in-sync replicas have them too. On a busy node a small tail takes
 *       a shortcut: {@code JournalTail} offers it to the {@link
 *       io.tidelog.storage.journal.Journal}, which syncs the tails of many logs at once.
 *   <li><b>A read.</b> {@code PartitionLog.read} calls {@code query}, which takes the current view
 *       from {@code LogState}. {@code Healing.read} limits the read to the next lost range, if
 *       there is one. {@code LogReader} finds the segment in that view, pins its file, asks {@code
 *       SegmentBatches.positionOf} for the batch, and returns a {@link
 *       io.tidelog.storage.view.LogSlice} of the published bytes. If the segment has left the log
 *       meanwhile, {@code query} starts again on the next view.
 *   <li><b>A roll.</b> If the active segment is full or old, {@code writeRun} first calls {@code
 *       LogAppender.roll}. That completes the indexes, writes a producer snapshot, and publishes a
 *       view with a new, empty segment. {@code LogSyncs} then runs {@code LogState.sync} in the
 *       background, which flushes the old segment.
 * </ul>
 *
 * <p>Uses: disk, record, storage.append, storage.checkpoint, storage.config, storage.epoch,
 * storage.filecache, storage.ids, storage.journal, storage.limit, storage.loss, storage.pace,
 * storage.producer, storage.scan, storage.segment, storage.txn, storage.view.
 *
 * <p>Threads: appends, rolls, truncation and deletion exclude each other. Reads take no lock. A
 * flush does not block appends; {@link io.tidelog.storage.log.LogSyncs} runs it on a thread of the
 * {@link io.tidelog.storage.log.SyncService}.
 */
package io.tidelog.storage.log;
