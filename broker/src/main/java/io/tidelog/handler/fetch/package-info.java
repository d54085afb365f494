/**
 * Job: the APIs that read a log: Fetch, ListOffsets and OffsetForLeaderEpoch. This package is
 * internal and may change.
 *
 * <p>A fetch flows one way: {@code FetchHandler}, {@code DelayedFetch}, {@code FetchContext},
 * {@code FetchSessions}, {@code FetchSession}, {@code FetchPass}, {@code FetchedPartitions}, {@code
 * FetchedPartition}, {@code PartitionRead}. Each class uses only later ones. An append reaches a
 * session through a {@code LogWatch}, and its delayed fetch through {@code
 * FetchedPartitions.Waiter}. {@code ReplicaReads} has the policies that concern other replicas.
 *
 * <p>Start reading at: {@link io.tidelog.handler.fetch.FetchHandler}, then {@link
 * io.tidelog.handler.fetch.FetchPass}.
 *
 * <p>Uses: config, disk, handler.common, healing, metadata, metrics, protocol, replica,
 * replication, security.acl, storage.config, storage.epoch, storage.limit, storage.runtime,
 * storage.scan, storage.segment, storage.store, storage.view, Kafka's message and request classes,
 * slf4j.
 *
 * <p>Threads: a fetch runs on its event loop, except for reads of cold data, which a disk worker
 * does without touching the session. A session outlives connections and may move between loops, so
 * sessions and their partitions have locks. Timestamp lookups run on a background thread.
 */
package io.tidelog.handler.fetch;
