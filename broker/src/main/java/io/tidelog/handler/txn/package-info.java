/**
 * Job: the APIs of transactions and producer ids. The handlers check each request and pass it to
 * the transaction coordinator or the group coordinator. This package is internal and may change.
 *
 * <p>Start reading at: {@link io.tidelog.handler.txn.TransactionApis}.
 *
 * <p>Uses: controller, coordinator, coordinator.group, coordinator.txn, handler.common, protocol,
 * replica, security.acl, storage.producer, Kafka's message and request classes.
 *
 * <p>Threads: handlers are stateless and run on the event loops. The thread that finishes the
 * coordinator's work completes the response.
 */
package io.tidelog.handler.txn;
