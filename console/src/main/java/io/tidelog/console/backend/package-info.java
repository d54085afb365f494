/**
 * Job: gives the console's pages the topics, partitions, groups and transactions that a user may
 * see, from a running broker and its cluster, or from the files of a data directory. Other brokers
 * are reached only through {@code Nodes}, which checks the user.
 *
 * <p>Start reading at: {@link io.tidelog.console.backend.Cluster}.
 *
 * <p>Uses: activity, feature, lag, member, metrics, quota, http, broker, controller, replica,
 * replication, metrics.snapshot, metadata, config, security.acl, protocol, inspect, readonly,
 * recovery, log, segment, producer, checkpoint, record, record.compress, disk, share, Kafka's
 * messages.
 *
 * <p>Threads: the console's request threads. Request handlers of the broker run on {@code
 * tidelog-console-client}, which starts on first use, and never on a listener's event loop.
 */
package io.tidelog.console.backend;
