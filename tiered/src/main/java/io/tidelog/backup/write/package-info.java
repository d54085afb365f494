/**
 * Job: writes restore points, and deletes what no point needs. These invariants hold:
 *
 * <ol>
 *   <li>A point has each partition exactly up to one cut, at which no transaction has only some of
 *       its markers ({@code Barrier}).
 *   <li>No record of a point was compacted away in favour of one after its cut, and no copy
 *       continues a log that was truncated below its end ({@code Copier}).
 *   <li>Every pack of a listed point is stored ({@code Backup}, {@code Cleanup}).
 *   <li>An owner deletes nothing of an earlier one, and no object is replaced by other bytes.
 * </ol>
 *
 * <p>Start reading at: {@link io.tidelog.backup.write.Backup}.
 *
 * <p>Uses: backup.format, health, coordinator.txn, replica, metrics, metadata, config, store, log, segment, checkpoint, record, disk, feature, security.acl.
 *
 * <p>Threads: one, {@code tidelog-backup}, does all reading and uploading. The steps of the barrier
 * also run on the broker's workers.
 */
@Internal
package io.tidelog.backup.write;

import io.tidelog.disk.Internal;
