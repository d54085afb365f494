/**
 * Job: one partition: validates and numbers batches, appends, reads, rolls, truncates, keeps leader
 * epochs, and publishes its offsets as one immutable view.
 *
 * <p>Start reading at: {@link io.tidelog.storage.log.PartitionLog}, which has the operations; {@code
 * LogAppender}, which writes; and {@code LogState}, which has the locks and the current {@link
 * io.tidelog.storage.view.LogView}.
 *
 * <ul>
 *   <li><b>An append.</b> {@code PartitionLog.append} wraps its batch in an {@link
 *       io.tidelog.storage.append.Offer}, which also carries the result. {@code LogAppender.appendOffers}
 *       validates it without a lock. Under the append lock, {@code writeRun} lets {@code Admission}
 *       check the leader epoch and the producer, assigns the offsets and writes to the active
 *       segment. Then {@code LogState.publish} installs a view with the new log end offset. On a
 *       single node that view has the new high watermark too, unless that must wait for a sync.
 *   <li><b>A read.</b> {@code PartitionLog.read} calls {@code query}, which takes the current view
 *       from {@code LogState}. {@code LogReader} finds the segment in that view, pins its file, and
 *       returns a {@link io.tidelog.storage.view.LogSlice} of the published bytes. If the segment has left
 *       the log meanwhile, {@code query} starts again on the next view.
 *   <li><b>A roll.</b> If the active segment is full or old, {@code writeRun} first calls {@code
 *       LogAppender.roll}. That completes the indexes, writes a producer snapshot, and publishes a
 *       view with a new, empty segment. {@code LogSyncs} then runs {@code LogState.sync} in the
 *       background, which flushes the old segment.
 * </ul>
 *
 * <p>Uses: limit, pace, segment, producer, checkpoint, record, record.compress, disk.
 *
 * <p>Threads: appends, rolls, truncation and deletion exclude each other. Reads take no lock. A
 * flush does not block appends; {@link io.tidelog.storage.log.LogSyncs} runs it on a thread of the {@link
 * io.tidelog.storage.log.SyncService}.
 */
package io.tidelog.storage.log;
