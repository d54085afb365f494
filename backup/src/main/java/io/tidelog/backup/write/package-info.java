/**
 * Job: writes restore points, deletes what no point needs, and supplies lost batches from the
 * newest. These invariants hold:
 *
 * <ol>
 *   <li>A point has each partition exactly up to one cut, at which no transaction has only some of
 *       its markers ({@code Barrier}). A partition that lags has an earlier state, and the point
 *       says so. So does a point that a client took of a busy cluster.
 *   <li>No record of a point was compacted away in favour of one after its cut, and no copy
 *       continues a log that was truncated below its end ({@code Copier}).
 *   <li>No copy has a record whose tombstone or abort marker it has missed ({@code Copier}).
 *   <li>Every pack of a listed point is stored ({@code Backup}, {@code Cleanup}).
 *   <li>An owner deletes nothing of an earlier one, and an object is replaced only by the bytes
 *       that its points expect ({@code PackCheck}).
 *   <li>Healing gets only batches that the log has had ({@code BackupSource}).
 *   <li>The point that ends a purge uses no pack with a batch that had left its log when the
 *       previous purge began ({@code Purge}).
 * </ol>
 *
 * <p>Start reading at: {@link io.tidelog.backup.write.Backup}.
 *
 * <p>Uses: backup.client, backup.format, config, coordinator.txn, disk, feature, healing, health,
 * metadata, metrics, objectstore, objectstore.owner, record, replica, security.acl,
 * storage.checkpoint, storage.config, storage.epoch, storage.heal, storage.ids, storage.journal,
 * storage.log, storage.pace, storage.runtime, storage.scan, storage.store, storage.txn,
 * storage.view.
 *
 * <p>Threads: one, {@code tidelog-backup}, does all reading and uploading for points, and {@code
 * tidelog-backup-read-0} the downloads for healing. The steps of the barrier also run on the
 * broker's workers.
 */
package io.tidelog.backup.write;
