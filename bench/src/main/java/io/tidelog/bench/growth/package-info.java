/**
 * Job: compares a broker that has 10 N topics, partitions, segments, producers, groups or
 * connections with one that has N: CPU per operation and heap per item.
 *
 * <p>Start reading at: {@link io.tidelog.bench.growth.GrowthBench}.
 *
 * <p>Uses: load, run, wire, server, result, Kafka's clients.
 *
 * <p>Threads: one; the two brokers are loaded in turn.
 */
package io.tidelog.bench.growth;
