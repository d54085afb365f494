/**
 * Job: one partition: validates and numbers batches, appends, reads, rolls, truncates, keeps leader
 * epochs, and publishes its offsets as one immutable view.
 *
 * <p>Start reading at: {@link io.tidelog.log.PartitionLog}, then {@link io.tidelog.log.LogView}.
 *
 * <p>Uses: limit, pace, segment, producer, checkpoint, record, record.compress, disk.
 *
 * <p>Threads: only {@code PartitionLog} takes a log's locks and publishes its view. Appends, rolls,
 * truncation and deletion exclude each other. Reads take no lock and work on one {@link
 * io.tidelog.log.LogView}. A flush does not block appends. {@link io.tidelog.log.LogSyncs} runs it
 * on a thread of the {@link io.tidelog.log.SyncService}.
 */
package io.tidelog.log;
