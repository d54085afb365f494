/**
 * Job: reads a remote store for the offline tools, and checks it against the metadata in data
 * directories. It changes nothing, and works while brokers run.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.tiered.inspect.RemoteTier}.
 *
 * <p>Uses: config, disk, metadata, objectstore, objectstore.owner, record, storage.checkpoint,
 * storage.ids, storage.recovery, storage.scan, storage.segment, storage.text, storage.tools.verify,
 * tiered.layout, tiered.metadata, tiered.read.
 *
 * <p>Threads: the caller's.
 */
package io.tidelog.tiered.inspect;
