/**
 * Job: serves routes and static files on the JDK's HTTP server, within limits on threads, memory
 * and time.
 *
 * <p>Start reading at: {@link io.tidelog.console.server.Site}.
 *
 * <p>Uses: console.access, console.http, security.acl, net, protocol, slf4j.
 *
 * <p>Threads: each address has the JDK's dispatcher and timer threads, a watchdog, and up to 96
 * {@code tidelog-http-N} threads that end when idle. One thread serves a request from its first
 * byte to its last.
 */
@Internal
package io.tidelog.console.server;

import io.tidelog.disk.Internal;
