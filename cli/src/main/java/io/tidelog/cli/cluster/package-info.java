/**
 * Job: the {@code tidelog cluster} commands that talk to running brokers, and {@code tidelog
 * health}.
 *
 * <p>Start reading at: {@link io.tidelog.cli.cluster.HealthCommand}.
 *
 * <p>Uses: cli.client, cli.terminal, replica, log, producer, checkpoint, Kafka's clients, picocli.
 *
 * <p>Threads: the main thread.
 */
@Internal
package io.tidelog.cli.cluster;

import io.tidelog.disk.Internal;
