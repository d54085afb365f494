/**
 * Job: a real file system on a block device that is slow or hangs, and clients that measure what
 * that does to a cluster. The long tests and the benchmarks share them.
 *
 * <p>Start reading at: {@link io.tidelog.testkit.device.SlowDevice}.
 *
 * <p>Uses: testkit.kafka, Kafka's clients.
 *
 * <p>Threads: the producers have their own until they are closed, and each device has its own
 * processes.
 */
package io.tidelog.testkit.device;
