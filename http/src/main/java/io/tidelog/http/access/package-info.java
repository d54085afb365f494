/**
 * Job: decides who may use the console. It checks Host and Origin, logs users in with the SASL
 * mechanisms of a broker's listener, and keeps their sessions.
 *
 * <p>Start reading at: {@link io.tidelog.http.access.Gate}.
 *
 * <p>Uses: broker, broker.node, config, http, net, protocol, quota, security.acl, Kafka's SASL
 * messages and SCRAM client, slf4j.
 *
 * <p>Threads: it starts none. Any console thread may call any class, and a login blocks it.
 */
package io.tidelog.http.access;
