/**
 * Job: the settings of one log, under the names of Kafka's topic configs.
 *
 * <p>Start reading at: {@link io.tidelog.storage.config.LogSettings}.
 *
 * <p>Uses: record.
 *
 * <p>Threads: any. The settings are immutable.
 */
package io.tidelog.storage.config;
