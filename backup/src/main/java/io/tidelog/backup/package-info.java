/**
 * Job: starts the continuous backup for a broker, and runs the rounds of a clone.
 *
 * <p>Start reading at: {@link io.tidelog.backup.BackupProvider}, then {@link
 * io.tidelog.backup.write.BackupAgent}.
 *
 * <p>Uses: backup.format, backup.restore, backup.write, config, disk, feature, objectstore,
 * storage.checkpoint, storage.config, storage.ids, storage.runtime, storage.store.
 *
 * <p>Threads: the thread that starts the broker, or that of the command.
 */
package io.tidelog.backup;
