/**
 * Job: measures Tidelog beside Kafka on imitations of other machines: slow or hung disks, half a
 * core, and many processors.
 *
 * <p>Start reading at: {@link io.tidelog.bench.machine.MachinesBench}.
 *
 * <p>Uses: run, server, result, testkit.device, Kafka's clients.
 *
 * <p>Threads: one, and those of the clients; the two brokers are loaded in turn.
 */
package io.tidelog.bench.machine;
