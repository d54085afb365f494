/**
 * Job: the transaction coordinator. It runs on Kafka's coordinator runtime and keeps its state in
 * {@code __transaction_state}, in Kafka's format. {@code TransactionResolver} is the leaders' side
 * of it: it ends the transactions that have lost their markers.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.coordinator.txn.Transactions}, then {@code
 * RunningTransactions}.
 *
 * <p>Uses: config, controller, coordinator, metadata, replica, storage.heal, storage.ids,
 * storage.limit, storage.log, storage.pace, storage.producer, storage.runtime, storage.store,
 * storage.tools.verify, storage.txn, storage.view, Kafka's runtime and transaction classes, slf4j.
 *
 * <p>Threads: every call returns a future at once. {@code EventQueues} gives a shard to one thread
 * at a time: one of its pool, which makes all writes, or the caller of a read, or the thread that
 * raises the high watermark. That thread completes the futures. What the shards share is
 * thread-safe.
 */
package io.tidelog.coordinator.txn;
