/**
 * Job: starts tiered storage for a broker.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.tiered.TierProvider}, then {@link
 * io.tidelog.tiered.log.Tier}.
 *
 * <p>Uses: config, metadata, replica, store, tiered.layout, tiered.log, feature, checkpoint, log,
 * Kafka's storage API.
 *
 * <p>Threads: the thread that starts the broker.
 */
package io.tidelog.tiered;
