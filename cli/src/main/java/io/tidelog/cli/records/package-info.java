/**
 * Job: {@code tidelog produce} and {@code tidelog consume}, and their record formats.
 *
 * <p>Start reading at: {@link io.tidelog.cli.records.ProduceCommand}.
 *
 * <p>Uses: cli.client, cli.terminal, schemas, schemas.format, schemas.source, storage.runtime,
 * storage.text, FastCSV, Jackson, Kafka's clients, picocli.
 *
 * <p>Threads: the main thread. The producer's thread reports acknowledgements, one thread reads the
 * input, one prints records, and a virtual thread looks for open transactions.
 */
package io.tidelog.cli.records;
