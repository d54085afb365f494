/**
 * Job: reads a remote store for the offline tools, and checks it against the metadata in data
 * directories. It changes nothing, and works while brokers run.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.tiered.inspect.RemoteTier}.
 *
 * <p>Uses: tiered.read, tiered.layout, tiered.metadata, objectstore, objectstore.owner, metadata,
 * config, verify, recovery, segment, producer, checkpoint, record, disk, text.
 *
 * <p>Threads: the caller's.
 */
package io.tidelog.tiered.inspect;
