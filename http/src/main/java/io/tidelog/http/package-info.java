/**
 * Job: what a part of the console is written against: routes, the request, the user and the
 * response. It opens no socket.
 *
 * <p>Start reading at: {@link io.tidelog.http.Routes}.
 *
 * <p>Uses: broker.node, disk, protocol, quota, security.acl, storage.text, Jackson, Kafka's
 * principal and authorizer types.
 *
 * <p>Threads: one thread registers the routes. A {@link io.tidelog.http.Call} belongs to the thread
 * that runs its handler.
 */
package io.tidelog.http;
