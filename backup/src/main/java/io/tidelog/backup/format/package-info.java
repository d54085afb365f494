/**
 * Job: the objects of a backup: restore points, and the packs that hold their batches.
 *
 * <p>Start reading at: {@link io.tidelog.backup.format.Point}, then {@link
 * io.tidelog.backup.format.Archive}.
 *
 * <p>Uses: config, disk, metadata, objectstore, objectstore.owner, record, storage.checkpoint,
 * storage.ids.
 *
 * <p>Threads: none.
 */
package io.tidelog.backup.format;
