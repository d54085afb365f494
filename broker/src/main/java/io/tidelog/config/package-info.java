/**
 * Job: defines the broker settings and topic configs, reads them from a file or the environment,
 * validates them, and finds the value in effect. This package is internal and may change.
 *
 * <p>Start reading at: {@link io.tidelog.config.BrokerConfigDef}, the table of settings, then
 * {@link io.tidelog.config.ConfigLookup}.
 *
 * <p>Uses: disk, storage.checkpoint, storage.config, storage.limit, storage.runtime, storage.store,
 * storage.text, Kafka's config definitions and metadata image.
 *
 * <p>Threads: one thread fills a {@link io.tidelog.config.GivenSettings}. Everything else may be
 * used on any thread.
 */
package io.tidelog.config;
