/**
 * Job: runs Kafka's QuorumController behind the controller listeners, and detects failed brokers.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.cluster.controller.ControllerNode}, then {@code
 * ControllerApis}.
 *
 * <p>Uses: broker.node, cluster.net, cluster.raft, config, controller, coordinator.group, disk,
 * handler, handler.admin, handler.config, handler.token, metadata, metrics, protocol, quota,
 * replica, security.acl, storage.checkpoint, storage.limit, storage.pace, storage.runtime,
 * storage.store, Kafka's controller and request classes, slf4j.
 *
 * <p>Threads: handlers run on the listener's event loop. The controller's thread decides every
 * change. The loader's thread publishes images. Short-lived threads probe brokers.
 */
package io.tidelog.cluster.controller;
