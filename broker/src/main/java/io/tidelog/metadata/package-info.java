/**
 * Job: the KRaft metadata log {@code __cluster_metadata-0}: its records, its snapshots, its replay
 * into an image, the node's identity, the validation of data directories at startup, and the
 * retention that waits for a setting.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.metadata.MetadataLog}, then {@link
 * io.tidelog.metadata.StartupValidator}.
 *
 * <p>Uses: config, disk, protocol, record, record.compress, storage.append, storage.checkpoint,
 * storage.config, storage.ids, storage.limit, storage.log, storage.producer, storage.retention,
 * storage.scan, storage.store, storage.tools.verify, storage.view, Kafka's image classes, slf4j.
 *
 * <p>Threads: startup reads on the caller's thread. Afterwards only the controller's thread uses
 * the log. Images and identities are immutable.
 */
package io.tidelog.metadata;
