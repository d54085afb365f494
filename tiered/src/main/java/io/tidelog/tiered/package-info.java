/**
 * Job: starts tiered storage for a broker.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.tiered.TierProvider}, then {@link
 * io.tidelog.tiered.log.Tier}.
 *
 * <p>Uses: config, feature, metadata, replica, storage.config, storage.ids, storage.store,
 * tiered.layout, tiered.log, Kafka's storage API.
 *
 * <p>Threads: the thread that starts the broker.
 */
package io.tidelog.tiered;
