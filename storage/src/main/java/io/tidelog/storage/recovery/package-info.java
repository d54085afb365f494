/**
 * Job: reads a partition directory, decides how to recover it, and opens its log. The offline tools
 * use the same read-only model and the same rules as startup.
 *
 * <p>Start reading at: {@link io.tidelog.storage.recovery.LogOpener}, then {@link
 * io.tidelog.storage.recovery.PartitionDirectory} (the model), {@link
 * io.tidelog.storage.recovery.RecoveryPlan} (the decision) and {@code LogRecovery} (its
 * application).
 *
 * <p>Uses: disk, record, storage.checkpoint, storage.config, storage.epoch, storage.heal,
 * storage.ids, storage.log, storage.loss, storage.producer, storage.replica, storage.scan,
 * storage.segment, storage.txn.
 *
 * <p>Threads: one caller per directory; several directories may be opened at the same time.
 */
package io.tidelog.storage.recovery;
