/**
 * Job: starts and stops the web console and the metrics address, for a broker or for data
 * directories. It checks their settings and collects the routes of all features.
 *
 * <p>Start reading at: {@link io.tidelog.console.Console}.
 *
 * <p>Uses: console.pages, console.server, console.access, console.http, console.metrics, broker,
 * replica, net, security.acl, config, protocol, store, disk, slf4j.
 *
 * <p>Threads: one thread starts and closes a console. Its servers have threads of their own.
 */
package io.tidelog.console;
