/**
 * Job: run Apache Kafka's published integration tests on Tidelog.
 *
 * <p>Start reading at: {@link io.tidelog.conformance.Conformance}, which hands test methods to
 * worker JVMs. In a worker, {@link io.tidelog.conformance.Adapter} turns Kafka's servers into
 * Tidelog nodes.
 *
 * <p>Uses: broker, cluster.raft, config, log, metrics, replica, store.
 *
 * <p>Threads: one for each worker. A worker runs one case at a time, because the tests share static
 * state such as {@code System.out} and the JAAS configuration.
 */
package io.tidelog.conformance;
