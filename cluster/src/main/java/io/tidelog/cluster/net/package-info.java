/**
 * Job: connections to other nodes, with the TLS and SASL that the settings name.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.cluster.net.NodeClients}, then {@link
 * io.tidelog.cluster.net.RequestSender}. {@link io.tidelog.cluster.net.Link} has the rules for
 * addresses and idle time, which every connection between nodes follows.
 *
 * <p>Uses: broker, broker.node, config, metadata, storage.store, Kafka's network client, slf4j.
 *
 * <p>Threads: each sender has one thread, from its first request on. Any thread may send.
 */
package io.tidelog.cluster.net;
