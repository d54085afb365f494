/**
 * Job: keeps readers from passing corrupt or missing offsets, restores those offsets from a copy,
 * and records the losses that an operator has accepted.
 *
 * <p>Start reading at: {@link io.tidelog.storage.heal.LogHealing}, then {@link
 * io.tidelog.storage.heal.RangeRestore}.
 *
 * <p>Uses: disk, record, record.compress, storage.append, storage.checkpoint, storage.config,
 * storage.epoch, storage.ids, storage.log, storage.loss, storage.producer, storage.scan,
 * storage.segment, storage.txn, storage.view.
 *
 * <p>Threads: any thread may ask. A restore belongs to one thread, and installs its result under
 * the locks of the log.
 */
package io.tidelog.storage.heal;
