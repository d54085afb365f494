/**
 * Job: what the command line and the console share: decoding the internal topics, rebuilding groups
 * and transactions from them without a broker, and the rules for an offset reset.
 *
 * <p>Start reading at: {@link io.tidelog.inspect.InternalRecords}.
 *
 * <p>Uses: member, record, Kafka's record classes, Jackson.
 *
 * <p>Threads: the caller's. The broker's startup and request paths load nothing from here.
 */
package io.tidelog.inspect;
