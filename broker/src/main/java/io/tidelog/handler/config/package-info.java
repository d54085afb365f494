/**
 * Job: the APIs that describe and alter configs, client quotas and SCRAM credentials. This package
 * is internal and may change.
 *
 * <p>Start reading at: {@link io.tidelog.handler.config.ConfigApis}.
 *
 * <p>Uses: clock, config, controller, coordinator.group, coordinator.txn, disk, feature,
 * handler.common, healing, health, metadata, protocol, replica, security.acl, storage.ids,
 * storage.limit, storage.runtime, storage.store, Kafka's message and request classes, slf4j.
 *
 * <p>Threads: handlers are stateless and run on the event loops. The controller's thread completes
 * the response to a change. Quota entities, and configs in a cluster, are validated on a background
 * thread.
 */
package io.tidelog.handler.config;
