/**
 * Job: what tiered storage does to a local log: checks a segment before its upload, deletes
 * uploaded segments, and continues after the remote log.
 *
 * <p>Start reading at: {@link io.tidelog.storage.tier.LogTier}.
 *
 * <p>Uses: disk, storage.checkpoint, storage.epoch, storage.heal, storage.ids, storage.log,
 * storage.loss, storage.replica, storage.scan, storage.segment, storage.txn, storage.view.
 *
 * <p>Threads: any. Changes run under the locks of the log.
 */
package io.tidelog.storage.tier;
