/**
 * Job: the objects of a backup: restore points, and the packs that hold their batches.
 *
 * <p>Start reading at: {@link io.tidelog.backup.format.Point}, then {@link
 * io.tidelog.backup.format.Archive}.
 *
 * <p>Uses: disk, objectstore, metadata, config, checkpoint, record, objectstore.owner.
 *
 * <p>Threads: none.
 */
package io.tidelog.backup.format;
