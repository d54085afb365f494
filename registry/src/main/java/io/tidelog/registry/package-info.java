/**
 * Job: checks the settings of the schema registry, and serves its address.
 *
 * <p>Start reading at: {@link io.tidelog.registry.RegistryServer}.
 *
 * <p>Uses: broker, broker.node, config, http.access, http.server, net, quota, registry.node,
 * registry.store, replica, storage.runtime, storage.store.
 *
 * <p>Threads: one thread starts and closes a server, which has threads of its own.
 */
package io.tidelog.registry;
