/**
 * Job: the {@code explain} commands, which work on a data directory or against a running broker.
 *
 * <p>Start reading at: {@link io.tidelog.cli.explain.ExplainCommand}, then {@link
 * io.tidelog.cli.explain.ExplainRetentionCommand}.
 *
 * <p>Uses: cli.remote, tiered.inspect, cli.client, cli.terminal, explain, readonly, verify,
 * compaction, retention, config, metadata.repair, store, log, producer, segment, checkpoint,
 * record, disk, Kafka's admin client, picocli.
 *
 * <p>Threads: one.
 */
package io.tidelog.cli.explain;
