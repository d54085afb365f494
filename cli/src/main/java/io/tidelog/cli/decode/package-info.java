/**
 * Job: decodes messages in format 0 or 1 for {@code dump}, with Kafka's own classes. The dump of an
 * ordinary segment loads nothing from here.
 *
 * <p>Start reading at: {@link io.tidelog.cli.decode.LegacyRecords}.
 *
 * <p>Uses: cli.terminal, Kafka's record classes.
 *
 * <p>Threads: one.
 */
package io.tidelog.cli.decode;
