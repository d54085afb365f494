/**
 * Job: the topic {@code __remote_log_metadata}, in Kafka's format, and the remote segments that it
 * lists.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.tiered.metadata.RemoteMetadata}.
 *
 * <p>Uses: config, controller, replica, storage.limit, storage.pace, storage.runtime,
 * storage.store.
 *
 * <p>Threads: {@code tidelog-remote-metadata} reads and writes the topic. Any thread may look up
 * segments.
 */
package io.tidelog.tiered.metadata;
