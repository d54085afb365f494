/**
 * Job: decodes for {@code dump} what needs Kafka's own classes: the records of internal topics,
 * KRaft control records, and messages in format 0 or 1. The dump of an ordinary segment loads
 * nothing from here.
 *
 * <p>Start reading at: {@link io.tidelog.cli.decode.InternalRecords}.
 *
 * <p>Uses: cli.terminal, record, Kafka's record classes, Jackson.
 *
 * <p>Threads: one.
 */
package io.tidelog.cli.decode;
