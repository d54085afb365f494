/**
 * Job: the small files beside the logs, each read and replaced as a whole: offset checkpoints,
 * leader epochs, a partition's topic id, a data directory's identity and its clean-shutdown marker.
 * Also the names that these files and the directories use: topic, partition, topic id.
 *
 * <p>Start reading at: {@link io.tidelog.storage.checkpoint.StateFile}, which says how a file is replaced,
 * then {@link io.tidelog.storage.checkpoint.OffsetCheckpoint}.
 *
 * <p>Uses: text, disk.
 *
 * <p>Threads: the names are immutable. Each file has one object, which one thread uses at a time.
 */
package io.tidelog.storage.checkpoint;
