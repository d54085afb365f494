/**
 * Job: gives the console's pages the topics, partitions, groups and transactions that a user may
 * see, from a running broker and its cluster, or from the files of a data directory. Other brokers
 * are reached only through {@code Nodes}, which checks the user.
 *
 * <p>Start reading at: {@link io.tidelog.console.backend.Cluster}.
 *
 * <p>Uses: activity, broker.node, config, controller, disk, feature, http, inspect, lag, member,
 * metadata, metrics, metrics.snapshot, protocol, quota, record, record.compress, replica,
 * replication, security.acl, share, storage.checkpoint, storage.config, storage.ids, storage.log,
 * storage.producer, storage.readonly, storage.recovery, storage.scan, storage.segment,
 * storage.view, Kafka's messages.
 *
 * <p>Threads: the console's request threads. Request handlers of the broker run on {@code
 * tidelog-console-client}, which starts on first use, and never on a listener's event loop.
 */
package io.tidelog.console.backend;
