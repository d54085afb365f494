/**
 * Job: starts and stops the web console and the metrics address, for a broker or for data
 * directories. It checks their settings and collects the routes of all features.
 *
 * <p>Start reading at: {@link io.tidelog.console.Console}.
 *
 * <p>Uses: broker, broker.node, config, console.backend, console.bytes, console.metrics,
 * console.pages, console.records, disk, faults, http, http.access, http.server, metadata, metrics,
 * net, protocol, quota, registry, replica, security.acl, storage.runtime, storage.store,
 * testclient, slf4j.
 *
 * <p>Threads: one thread starts and closes a console. Its servers have threads of their own.
 */
package io.tidelog.console;
