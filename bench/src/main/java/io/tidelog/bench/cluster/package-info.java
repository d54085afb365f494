/**
 * Job: measures three nodes of Tidelog beside three of Kafka, under the loads of a production
 * cluster.
 *
 * <p>Start reading at: {@link io.tidelog.bench.cluster.ClusterBench}, then {@code ClusterRun} for
 * the figures and {@code Shapes} for the loads. {@link io.tidelog.bench.cluster.DuplicatesBench}
 * measures a producer without idempotence.
 *
 * <p>Uses: run, wire, server, profile, result, machine, Kafka's clients.
 *
 * <p>Threads: one that measures, and one for each client; only one cluster is under a heavy load at
 * a time.
 */
package io.tidelog.bench.cluster;
