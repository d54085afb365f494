/**
 * Job: runs the commands of the manual's guides, as they are written, on real processes.
 *
 * <p>Start reading at: {@code Guide}, then {@code NewClusterGuideIT}.
 *
 * <p>Uses: bash and the program as child processes; Kafka's Java client.
 *
 * <p>Threads: the test's.
 */
package io.tidelog.it.guides;
