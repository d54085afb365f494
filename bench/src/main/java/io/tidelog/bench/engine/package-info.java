/**
 * Job: the storage engine alone beside Kafka's own, by JMH.
 *
 * <p>Start reading at: {@link io.tidelog.bench.engine.Operation}.
 *
 * <p>Uses: storage, record, wire's payloads, run, result, kafka-storage.
 *
 * <p>Threads: one.
 */
package io.tidelog.bench.engine;
