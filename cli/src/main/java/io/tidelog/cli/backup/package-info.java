/**
 * Job: {@code tidelog backup}, {@code tidelog restore} and {@code tidelog clone}.
 *
 * <p>Start reading at: {@link io.tidelog.cli.backup.RestoreCommand}.
 *
 * <p>Uses: backup, backup.client, backup.format, backup.restore, backup.write, cli.client,
 * cli.terminal, config, disk, feature, healing, health, metadata, objectstore, objectstore.owner,
 * storage.checkpoint, storage.ids, storage.runtime, storage.store, storage.text, tiered.inspect,
 * tiered.layout, picocli.
 *
 * <p>Threads: the caller's, those of the downloads, and those of Kafka's clients.
 */
package io.tidelog.cli.backup;
