/**
 * Job: starts the continuous backup for a broker, and runs the rounds of a clone.
 *
 * <p>Start reading at: {@link io.tidelog.backup.BackupProvider}, then {@link
 * io.tidelog.backup.write.BackupAgent}.
 *
 * <p>Uses: backup.write, feature, backup.format, backup.restore, checkpoint, config, disk, store,
 * objectstore, log.
 *
 * <p>Threads: the thread that starts the broker, or that of the command.
 */
package io.tidelog.backup;
