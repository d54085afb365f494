/**
 * Job: measures the startup of tidelog-embedded beside that of Kafka inside a JVM.
 *
 * <p>Start reading at: {@link io.tidelog.bench.embedded.EmbeddedBench}.
 *
 * <p>Uses: result, run, embedded, testkit, and Kafka's server by reflection.
 *
 * <p>Threads: one; the measured JVMs run one at a time.
 */
package io.tidelog.bench.embedded;
