/**
 * Job: applies the metadata image to the local partition logs, and gives handlers and coordinators
 * the topics with their logs. It also holds the waiter for the high watermark.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.replica.CombinedNode}, then {@link
 * io.tidelog.replica.MetadataCache} and {@code MetadataPublisher}.
 *
 * <p>Uses: limit, checkpoint, config, controller, disk, log, metadata, metrics, security.acl,
 * store, Kafka's image classes, slf4j.
 *
 * <p>Threads: any thread may read the cache. After startup only the controller's thread changes it
 * and calls its listeners.
 */
package io.tidelog.replica;
