/**
 * Job: measures three nodes of Tidelog beside three of Kafka: replicated produce, failover, and
 * thousands of partitions.
 *
 * <p>Start reading at: {@link io.tidelog.bench.cluster.ClusterBench}.
 *
 * <p>Uses: run, wire, server, result, Kafka's clients.
 *
 * <p>Threads: one, and those of the clients; the two clusters are loaded in turn.
 */
package io.tidelog.bench.cluster;
