/**
 * Job: runs a broker with a movable clock and injected faults. Only the isolated class loader loads
 * these classes.
 *
 * <p>Start reading at: {@link io.tidelog.embedded.isolated.IsolatedNode}.
 *
 * <p>Uses: broker, broker.node, config, console, console.backend, controller, coordinator.group,
 * disk, embedded.bridge, faults, handler, metadata, protocol, registry, replica,
 * security.certificate, storage.checkpoint, testclient, Kafka's clients, slf4j.
 *
 * <p>Threads: calls that change a broker's state hold its node's lock. Faults are applied on the
 * event loops. Each broker has three background threads, and one that sends and reads for a test.
 */
package io.tidelog.embedded.isolated;
