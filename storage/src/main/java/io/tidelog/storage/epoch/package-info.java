/**
 * Job: the offset at which each leader epoch of a log begins. Replicas compare these offsets to
 * find where their logs diverge.
 *
 * <p>Start reading at: {@link io.tidelog.storage.epoch.LeaderEpochs}.
 *
 * <p>Uses: storage.checkpoint.
 *
 * <p>Threads: any thread may read. Changes run under a lock of the log.
 */
package io.tidelog.storage.epoch;
