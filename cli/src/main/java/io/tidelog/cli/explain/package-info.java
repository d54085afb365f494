/**
 * Job: the {@code explain} commands, which work on a data directory or against a running broker.
 *
 * <p>Start reading at: {@link io.tidelog.cli.explain.ExplainCommand}, then {@link
 * io.tidelog.cli.explain.ExplainRetentionCommand}.
 *
 * <p>Uses: cli.client, cli.remote, cli.terminal, config, disk, metadata.repair, record,
 * storage.checkpoint, storage.compaction, storage.config, storage.ids, storage.journal,
 * storage.producer, storage.readonly, storage.recovery, storage.retention, storage.scan,
 * storage.segment, storage.store, storage.tools.explain, storage.tools.verify, storage.txn,
 * tiered.inspect, Kafka's admin client, picocli.
 *
 * <p>Threads: one.
 */
package io.tidelog.cli.explain;
