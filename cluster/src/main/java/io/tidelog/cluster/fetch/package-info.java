/**
 * Job: copies the records of partitions that this broker follows from their leaders.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.cluster.fetch.Fetchers}, then {@code Fetcher}.
 *
 * <p>Uses: broker.node, cluster.net, config, controller, disk, health, metrics, replica,
 * replication, storage.log, storage.store, Kafka's channels and message classes, slf4j.
 *
 * <p>Threads: {@code num.replica.fetchers} threads for each leader, while there is something to
 * fetch from it. Each owns its connection, session and partitions; the metadata thread passes it
 * changes through a queue. None is ever interrupted, because that would close the file that it
 * writes.
 */
package io.tidelog.cluster.fetch;
