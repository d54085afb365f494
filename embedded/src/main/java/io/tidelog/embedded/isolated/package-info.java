/**
 * Job: runs a broker with a movable clock and injected faults. Only the isolated class loader loads
 * these classes.
 *
 * <p>Start reading at: {@link io.tidelog.embedded.isolated.IsolatedNode}.
 *
 * <p>Uses: config, metrics, checkpoint, metadata, embedded.bridge, console, broker, handler, net,
 * protocol, controller, replica, coordinator.group, coordinator.txn, store, compaction, log, disk,
 * security.certificate, Kafka's clients, slf4j.
 *
 * <p>Threads: calls that change a broker's state hold its node's lock. Faults are applied on the
 * event loops. Each broker has three background threads.
 */
@Internal
package io.tidelog.embedded.isolated;

import io.tidelog.disk.Internal;
