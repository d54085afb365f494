/**
 * Job: the APIs of consumer, Streams and share groups, their offsets and state, and
 * FindCoordinator. The handlers resolve topics and pass each request to the group coordinator. This
 * package is internal and may change.
 *
 * <p>Start reading at: {@link io.tidelog.handler.group.GroupApis}.
 *
 * <p>Uses: config, controller, coordinator, coordinator.group, coordinator.share, coordinator.txn,
 * handler.common, metadata, protocol, replica, security.acl, storage.limit, Kafka's message and
 * request classes.
 *
 * <p>Threads: handlers are stateless and run on the event loops, or on a worker for a pattern. The
 * thread that runs the coordinator's event completes the response.
 */
package io.tidelog.handler.group;
