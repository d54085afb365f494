/**
 * Job: routes every request to the handler of its API, and creates the handlers. Each subpackage
 * holds one API family. This package is internal and may change.
 *
 * <p>Start reading at: {@link io.tidelog.handler.RequestDispatcher}, then {@link
 * io.tidelog.handler.BrokerApis}.
 *
 * <p>Uses: config, coordinator.group, coordinator.txn, handler.admin, handler.common,
 * handler.config, handler.fetch, handler.group, handler.produce, handler.share, handler.token,
 * handler.txn, protocol, replica, security.acl, storage.store, Kafka's message and request classes.
 *
 * <p>Threads: all event loops call the one dispatcher, which is immutable.
 */
package io.tidelog.handler;
