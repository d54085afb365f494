/**
 * Job: reads the batches of a partition directory as it was at one moment. It takes no lock and
 * writes nothing, so a broker may be running on the files, or may have crashed. The library, {@code
 * explain} and the console all read a directory through it.
 *
 * <p>Start reading at: {@link io.tidelog.storage.readonly.ReadOnlyPartition}, then {@link
 * io.tidelog.storage.readonly.BatchCursor}.
 *
 * <p>Uses: disk, record, record.compress, storage.checkpoint, storage.ids, storage.producer,
 * storage.recovery, storage.scan, storage.segment, storage.txn, storage.view.
 *
 * <p>Threads: any thread may use a partition. A cursor belongs to one thread at a time.
 */
package io.tidelog.storage.readonly;
