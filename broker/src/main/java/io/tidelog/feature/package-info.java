/**
 * Job: the seam between a node and its optional features: what the built-in ones declare, and how a
 * feature starts, reports, serves private calls and shuts down. The broker, the handlers and health
 * know features only through it.
 *
 * <p>Start reading at: {@link io.tidelog.feature.NodeFeature}.
 *
 * <p>Uses: config, coordinator.group, coordinator.txn, disk, health, replica, security.acl,
 * storage.append, storage.config, storage.ids, storage.store, storage.txn, Kafka's message classes.
 *
 * <p>Threads: the thread that starts the broker, and the disk workers for calls.
 */
package io.tidelog.feature;
