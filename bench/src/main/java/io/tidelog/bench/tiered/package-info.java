/**
 * Job: measures tiered storage: reads from a slow S3 server, and startup with many remote segments.
 * It also measures the backup, the restore and the clone.
 *
 * <p>Start reading at: {@link io.tidelog.bench.tiered.TieredBench}.
 *
 * <p>Uses: server, wire, run, result, profile, testkit, testkit.kafka, picocli, Kafka's clients and
 * its remote log metadata.
 *
 * <p>Threads: two for each connection of the proxy, and those of the bare download.
 */
package io.tidelog.bench.tiered;
