/**
 * Job: the JSON API of the console's pages for the overview, the cluster, topics, groups,
 * transactions, users, ACLs and quotas. {@code GET /api} describes each route.
 *
 * <p>Start reading at: {@link io.tidelog.console.pages.Pages}.
 *
 * <p>Uses: activity, broker, broker.node, console.backend, console.records, healing, http, inspect,
 * lag, member, metrics, metrics.snapshot, protocol, registry.node, registry.store, replica,
 * schemas, schemas.format, schemas.source, security.acl, storage.config, storage.ids, storage.log,
 * storage.runtime, storage.store, Kafka's records, messages and authorizer, slf4j.
 *
 * <p>Threads: the console's request threads. One of the broker's background threads samples the
 * traffic.
 */
package io.tidelog.console.pages;
