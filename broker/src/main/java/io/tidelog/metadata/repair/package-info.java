/**
 * Job: what {@code verify}, {@code repair} and {@code explain} need from the metadata log: its
 * topics and configs, a record check, and the rebuild of a corrupt log. The running broker does not
 * import this package.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.metadata.repair.SavedConfigs} and {@link
 * io.tidelog.metadata.repair.MetadataRebuilder}.
 *
 * <p>Uses: config, disk, metadata, record, storage.checkpoint, storage.config, storage.ids,
 * storage.recovery, storage.scan, storage.store, storage.tools.repair, storage.tools.verify,
 * Kafka's image classes.
 *
 * <p>Threads: everything runs on the caller's thread. Catalogs are immutable and may be shared.
 */
package io.tidelog.metadata.repair;
