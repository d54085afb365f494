/**
 * Job: the JSON API of the console's pages for the overview, the cluster, topics, groups,
 * transactions, users, ACLs and quotas. {@code docs/reference/console-api.md} describes each route.
 *
 * <p>Start reading at: {@link io.tidelog.console.pages.Pages}.
 *
 * <p>Uses: activity, lag, member, console.records, console.backend, http, broker, replica, store,
 * metrics, metrics.snapshot, security.acl, protocol, inspect, log, producer, checkpoint,
 * registry.node, registry.store, schemas, schemas.format, schemas.source, Kafka's records, messages
 * and authorizer, slf4j.
 *
 * <p>Threads: the console's request threads. One of the broker's background threads samples the
 * traffic.
 */
package io.tidelog.console.pages;
