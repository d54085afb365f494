/**
 * Job: the simple API over the engine: a directory of named logs, with options, appends, readers
 * and cursors. It needs no Kafka jar, and the broker can serve its directories.
 *
 * <p>Start reading at: {@link io.tidelog.library.LogDirectory}, then {@link
 * io.tidelog.library.Log}.
 *
 * <p>Uses: disk, record, record.compress, storage.append, storage.checkpoint, storage.compaction,
 * storage.config, storage.heal, storage.ids, storage.journal, storage.log, storage.move,
 * storage.readonly, storage.recovery, storage.runtime, storage.scan, storage.segment,
 * storage.store, storage.txn, storage.view.
 *
 * <p>Threads: any thread may use a directory and its logs. A reader belongs to one thread at a
 * time, and so does a cursor. A lone writer syncs on its own thread. The store's daemon threads do
 * the shared fsyncs, retention, compaction and checkpoints.
 */
package io.tidelog.library;
