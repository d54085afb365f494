/**
 * Job: {@code tidelog configs}: the dynamic configs of topics, brokers and groups.
 *
 * <p>Start reading at: {@link io.tidelog.cli.configs.ConfigsCommand}.
 *
 * <p>Uses: cli.client, cli.terminal, Kafka's clients, picocli.
 *
 * <p>Threads: the main thread.
 */
package io.tidelog.cli.configs;
