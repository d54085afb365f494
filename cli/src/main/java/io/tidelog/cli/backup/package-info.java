/**
 * Job: {@code tidelog backup}, {@code tidelog restore} and {@code tidelog clone}.
 *
 * <p>Start reading at: {@link io.tidelog.cli.backup.RestoreCommand}.
 *
 * <p>Uses: backup, backup.client, backup.format, backup.write, backup.restore, cli.client,
 * cli.terminal, feature, health, config, repair, store, text, disk, metadata, tiered.inspect,
 * tiered.layout, objectstore.owner, objectstore, checkpoint, replica, picocli.
 *
 * <p>Threads: the caller's, those of the downloads, and those of Kafka's clients.
 */
package io.tidelog.cli.backup;
