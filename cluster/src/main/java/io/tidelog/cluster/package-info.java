/**
 * Job: starts and stops a node of a KRaft cluster: checks its directories against the cluster, then
 * connects the Raft client, the controller and the broker.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@code KraftNode}.
 *
 * <p>Uses: broker, broker.node, cluster.broker, cluster.controller, cluster.fetch, cluster.net,
 * cluster.raft, config, controller, disk, health, metadata, metrics, protocol, replica,
 * security.acl, storage.checkpoint, storage.ids, storage.pace, storage.runtime, storage.store,
 * storage.tools.verify, Kafka's image and request classes, slf4j.
 *
 * <p>Threads: the thread that starts or closes the node. One timer thread serves all packages of
 * this module.
 */
package io.tidelog.cluster;
