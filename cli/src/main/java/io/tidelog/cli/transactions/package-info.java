/**
 * Job: {@code tidelog transactions}: lists open and hanging transactions, and aborts or commits
 * them.
 *
 * <p>Start reading at: {@link io.tidelog.cli.transactions.TransactionsCommand}.
 *
 * <p>Uses: cli.client, cli.terminal, health, Kafka's clients, picocli.
 *
 * <p>Threads: the main thread.
 */
package io.tidelog.cli.transactions;
