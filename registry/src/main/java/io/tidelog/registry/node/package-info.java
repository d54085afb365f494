/**
 * Job: runs the schema registry in a node: its topic, its REST API, and the check of produced
 * records.
 *
 * <p>Start reading at: {@link io.tidelog.registry.node.NodeRegistry}, then {@link
 * io.tidelog.registry.node.RegistryApi}.
 *
 * <p>Uses: config, controller, coordinator.group, disk, feature, health, http, metadata, protocol,
 * record, registry.store, replica, security.acl, storage.append, storage.checkpoint,
 * storage.config, storage.heal, storage.ids, storage.limit, storage.runtime, storage.store,
 * storage.view.
 *
 * <p>Threads: the request threads of its address, one that follows the topic, and one that decides
 * the writes of other nodes.
 */
package io.tidelog.registry.node;
