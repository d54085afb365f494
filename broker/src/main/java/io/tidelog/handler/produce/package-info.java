/**
 * Job: the Produce API. Every batch takes one path: it becomes an {@link io.tidelog.log.Offer},
 * {@link io.tidelog.log.PartitionLog#appendAll} writes it straight from the receive buffer, and the
 * response waits for the high watermark. This package is internal and may change.
 *
 * <p>Start reading at: {@link io.tidelog.handler.produce.ProduceOperation}, then {@link
 * io.tidelog.handler.produce.PartitionAppend}.
 *
 * <p>Uses: coordinator, coordinator.txn, handler.common, log, metrics, producer, protocol, record,
 * replica, security.acl, Kafka's message and request classes, slf4j.
 *
 * <p>Threads: a request stays on its event loop, and each loop has its own {@link
 * io.tidelog.handler.produce.AppendQueue}. Callbacks from the transaction coordinator and from the
 * log only queue a task on that loop.
 */
package io.tidelog.handler.produce;
