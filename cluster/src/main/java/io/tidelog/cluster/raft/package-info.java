/**
 * Job: runs Kafka's Raft client on the metadata log, loads images from it and writes snapshots.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.cluster.raft.RaftNode}.
 *
 * <p>Uses: broker, broker.node, cluster.net, config, disk, metadata, metrics, protocol,
 * storage.checkpoint, storage.store, Kafka's Raft client and metadata loader, slf4j.
 *
 * <p>Threads: one thread each for the Raft client, its requests, its log's background work, the
 * loader and snapshots.
 */
package io.tidelog.cluster.raft;
