/**
 * Job: copies a log to another directory while appends and reads continue, for a move between data
 * directories or for a snapshot.
 *
 * <p>Start reading at: {@link io.tidelog.storage.move.Relocation}, then {@link
 * io.tidelog.storage.move.LogSnapshot}.
 *
 * <p>Uses: disk, storage.checkpoint, storage.config, storage.epoch, storage.filecache,
 * storage.heal, storage.ids, storage.log, storage.loss, storage.producer, storage.segment,
 * storage.txn, storage.view.
 *
 * <p>Threads: one for each move or snapshot.
 */
package io.tidelog.storage.move;
