/**
 * Job: tests clusters of real processes, of Tidelog alone or mixed with Apache Kafka.
 *
 * <p>Start reading at: {@code ProcessCluster}, then {@code MixedClusterIT}.
 *
 * <p>Uses: the program and Kafka as child processes; Kafka's Java client.
 *
 * <p>Threads: the test's, and one for each load.
 */
package io.tidelog.it.cluster;
