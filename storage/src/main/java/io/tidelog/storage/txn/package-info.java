/**
 * Job: derives the state of a log's producers and the outcomes of its transactions from its
 * batches.
 *
 * <p>Start reading at: {@link io.tidelog.storage.txn.LogProducers}, then {@link
 * io.tidelog.storage.txn.TransactionReplay}.
 *
 * <p>Uses: disk, record, record.compress, storage.ids, storage.producer, storage.scan,
 * storage.segment, storage.view.
 *
 * <p>Threads: the producers of a log change under its append lock. A replay or a scan belongs to
 * one thread.
 */
package io.tidelog.storage.txn;
