/**
 * Job: serves routes and static files over HTTP/1.1, through the node's gate for connections and
 * within limits on threads, memory and time.
 *
 * <p>Start reading at: {@link io.tidelog.http.server.Site} for requests, and {@link
 * io.tidelog.http.server.WebServer} for connections.
 *
 * <p>Uses: http.access, http, quota, security.acl, net, protocol, HttpCore's parser and codings,
 * slf4j.
 *
 * <p>Threads: each address has a selector thread, and up to 144 {@code tidelog-http-N} threads that
 * end when idle. One thread serves a request from its first byte to its last.
 */
package io.tidelog.http.server;
