/**
 * Job: starts and stops the web console and the metrics address, for a broker or for data
 * directories. It checks their settings and collects the routes of all features.
 *
 * <p>Start reading at: {@link io.tidelog.console.Console}.
 *
 * <p>Uses: protocol, quota, console.pages, console.records, console.bytes, console.metrics,
 * console.server, console.access, console.http, broker, replica, metadata, net, security.acl,
 * config, store, disk, console.registry, schemas.registry, slf4j.
 *
 * <p>Threads: one thread starts and closes a console. Its servers have threads of their own.
 */
@Internal
package io.tidelog.console;

import io.tidelog.disk.Internal;
