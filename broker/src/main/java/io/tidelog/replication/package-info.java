/**
 * Job: the replication protocol of one partition, without a network or threads: when the high
 * watermark advances, who is in the ISR, and what a follower does with a fetch response.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@code LeaderRules}, then {@link io.tidelog.replication.Leader} and {@link
 * io.tidelog.replication.Follower}.
 *
 * <p>Uses: disk, healing, record, storage.checkpoint, storage.epoch, storage.heal, storage.ids,
 * storage.log, storage.loss, storage.replica, storage.scan, storage.view, Kafka's message classes,
 * slf4j.
 *
 * <p>Threads: any thread may call a {@code Leader}. A {@code Follower} belongs to one thread at a
 * time, its fetcher or a job of its log, but any thread may close it.
 */
package io.tidelog.replication;
