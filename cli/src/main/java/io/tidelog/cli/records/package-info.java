/**
 * Job: {@code tidelog produce} and {@code tidelog consume}, and their record formats.
 *
 * <p>Start reading at: {@link io.tidelog.cli.records.ProduceCommand}.
 *
 * <p>Uses: store, text, schemas, schemas.format, schemas.source, cli.client, cli.terminal, Jackson,
 * Kafka's clients, picocli.
 *
 * <p>Threads: the main thread. The producer's thread reports acknowledgements, and a virtual thread
 * looks for open transactions.
 */
package io.tidelog.cli.records;
