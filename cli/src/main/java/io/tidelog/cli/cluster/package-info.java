/**
 * Job: {@code tidelog cluster} and {@code tidelog health}.
 *
 * <p>Start reading at: {@link io.tidelog.cli.cluster.HealthCommand}.
 *
 * <p>Uses: cli.client, cli.terminal, Kafka's clients, picocli.
 *
 * <p>Threads: the main thread.
 */
package io.tidelog.cli.cluster;
