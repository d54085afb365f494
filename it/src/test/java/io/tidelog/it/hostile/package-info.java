/**
 * Job: tests that no client can stop a node, and that the limits do not harm ordinary heavy use.
 *
 * <p>Start reading at: {@code HostileClientsIT}, then {@code HostileRun} and {@code Generator}.
 *
 * <p>Uses: the launcher, for nodes on loopback; Kafka's message schemas and Java client.
 *
 * <p>Threads: the test's, a few that send requests, one for the crowd and one for each bystander.
 */
package io.tidelog.it.hostile;
