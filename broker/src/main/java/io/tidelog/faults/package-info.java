/**
 * Job: gives a broker under test a movable clock, injected faults and a reset. The embedded broker
 * and the test API share this package, and no other broker loads it.
 *
 * <p>Start reading at: {@link io.tidelog.faults.TestControls}.
 *
 * <p>Uses: broker, broker.node, config, controller, coordinator.group, coordinator.txn, disk,
 * metrics, net, protocol, replica, storage.checkpoint, storage.compaction, storage.config,
 * storage.journal, storage.log, storage.runtime, storage.store, storage.text, storage.tools.verify,
 * storage.view, Kafka's clients, slf4j.
 *
 * <p>Threads: faults are applied on the event loops. Each broker has three background threads.
 */
package io.tidelog.faults;
