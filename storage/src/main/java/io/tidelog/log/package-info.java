/**
 * Job: one partition: validates and numbers batches, appends, reads, rolls, truncates, keeps leader
 * epochs, and publishes its offsets as one immutable view.
 *
 * <p>Start reading at: {@link io.tidelog.log.PartitionLog}, which has the operations; {@code
 * LogAppender}, which writes; and {@code LogState}, which has the locks and the current {@link
 * io.tidelog.log.LogView}.
 *
 * <ul>
 *   <li><b>An append.</b> {@code PartitionLog.append} passes its batch to {@code
 *       LogAppender.appendOffers}, which validates it without a lock. Under the append lock, {@code
 *       writeRun} checks the producer, assigns the offsets and writes to the active segment. Then
 *       {@code LogState.publish} installs a view with the new log end offset.
 *   <li><b>A read.</b> {@code PartitionLog.query} takes the current view from {@code LogState}. The
 *       read finds its segment there, pins the file, and returns a range of the bytes that this
 *       view covers. If the segment has left the log meanwhile, it starts again on the next view.
 *   <li><b>A roll.</b> If the active segment is full or old, {@code writeRun} first calls {@code
 *       LogAppender.roll}. That completes the indexes, writes a producer snapshot, and publishes a
 *       view with a new, empty segment. {@code LogState.sync} flushes the old segment later.
 * </ul>
 *
 * <p>Uses: limit, pace, segment, producer, checkpoint, record, record.compress, disk.
 *
 * <p>Threads: appends, rolls, truncation and deletion exclude each other. Reads take no lock. A
 * flush does not block appends; {@link io.tidelog.log.LogSyncs} runs it on a thread of the {@link
 * io.tidelog.log.SyncService}.
 */
package io.tidelog.log;
