/**
 * Job: the Produce API. Every batch takes one path: it becomes an {@link
 * io.tidelog.storage.append.Offer}, {@link io.tidelog.storage.append.Appender#tryAppendAll} writes
 * it straight from the receive buffer, and the response waits for the high watermark. This package
 * is internal and may change.
 *
 * <p>Start reading at: {@link io.tidelog.handler.produce.ProduceOperation}, then {@link
 * io.tidelog.handler.produce.PartitionAppend}.
 *
 * <p>Uses: config, coordinator, coordinator.txn, disk, feature, handler.common, metrics, protocol,
 * record, replica, security.acl, storage.append, storage.config, storage.limit, storage.producer,
 * storage.view, Kafka's message and request classes, slf4j.
 *
 * <p>Threads: a request runs on its event loop, and each loop has its own {@link
 * io.tidelog.handler.produce.AppendQueue}. Appends that could take long run on workers, as an
 * {@link io.tidelog.handler.produce.AppendJob}. Workers, the transaction coordinator and the log
 * report back by queueing a task on the loop.
 */
package io.tidelog.handler.produce;
