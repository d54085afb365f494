/**
 * Job: remembers what clients and groups have lately done on this node, from their requests and the
 * responses. All of it is in bounded memory, and a restart forgets it. Nothing here can reject or
 * delay a request.
 *
 * <p>Start reading at: {@link io.tidelog.activity.Activity}.
 *
 * <p>Uses: feature, metrics, protocol, replica, security.acl, storage.view, Kafka's message
 * classes.
 *
 * <p>Threads: the event loops write, and any thread reads. A request locks only its own client or
 * group. The first request of a connection, topic or partition also locks the table.
 */
package io.tidelog.activity;
