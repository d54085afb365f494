/**
 * Job: {@code tidelog transactions}: find and abort open and hanging transactions.
 *
 * <p>Start reading at: {@link io.tidelog.cli.transactions.TransactionsCommand}.
 *
 * <p>Uses: cli.client, cli.terminal, health, Kafka's clients, picocli.
 *
 * <p>Threads: the main thread.
 */
@Internal
package io.tidelog.cli.transactions;

import io.tidelog.disk.Internal;
