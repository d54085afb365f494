/**
 * Job: the {@code tidelog cluster} commands that talk to running brokers, and {@code tidelog
 * health}.
 *
 * <p>Start reading at: {@link io.tidelog.cli.cluster.Reassignment}, which prints and carries out a
 * plan. {@link io.tidelog.cli.cluster.Safety} and {@link io.tidelog.cli.cluster.ReplicaPlan}
 * decide.
 *
 * <p>Uses: activity, broker, broker.node, cli.client, cli.terminal, config, feature, healing,
 * health, lag, storage.ids, storage.text, tiered.log, Kafka's clients, picocli.
 *
 * <p>Threads: the main thread.
 */
package io.tidelog.cli.cluster;
