/**
 * Job: runs the schema registry in a node: its topic, its REST API, and the check of produced
 * records.
 *
 * <p>Start reading at: {@link io.tidelog.registry.node.NodeRegistry}, then {@link
 * io.tidelog.registry.node.RegistryApi}.
 *
 * <p>Uses: checkpoint, limit, producer, config, http, controller, coordinator.group, disk, feature,
 * health, log, metadata, protocol, record, replica, registry.store, security.acl, store.
 *
 * <p>Threads: the request threads of its address, one that follows the topic, and one that decides
 * the writes of other nodes.
 */
package io.tidelog.registry.node;
