/**
 * Job: what several API families share: partition lookup, the mapping from exceptions to error
 * codes, the heap of responses, and the addresses of this and other brokers. This package is
 * internal and may change.
 *
 * <p>Start reading at: {@link io.tidelog.handler.common.PartitionLookup}, then {@link
 * io.tidelog.handler.common.LogErrors}.
 *
 * <p>Uses: config, controller, coordinator, disk, metadata, metrics, protocol, record, replica,
 * storage.config, storage.limit, storage.log, storage.pace, storage.producer, storage.scan,
 * storage.view, Kafka's error and image classes, slf4j.
 *
 * <p>Threads: every class may be used from any thread.
 */
package io.tidelog.handler.common;
