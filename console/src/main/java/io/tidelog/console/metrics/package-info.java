/**
 * Job: serves a broker's metrics in Prometheus's text format and as MBeans, and its health checks.
 * Each metric name is defined here once; {@code docs/reference/metrics.md} lists them.
 *
 * <p>Start reading at: {@link io.tidelog.console.metrics.MetricsRoutes}, then {@code Scraper}.
 *
 * <p>Uses: broker, broker.node, disk, healing, health, http, lag, metrics, metrics.snapshot, net,
 * protocol, quota, registry.node, registry.store, replica, security.acl, storage.config,
 * storage.ids, storage.journal, storage.log, storage.store, storage.text, storage.view, the JDK's
 * management beans.
 *
 * <p>Threads: {@code MBeans} samples on a thread of its own. A scrape runs on the console's thread
 * that serves the request, and starts a survey of the other nodes.
 */
package io.tidelog.console.metrics;
