/**
 * Job: the small files beside the logs, each read and replaced as a whole: offset checkpoints,
 * leader epochs, a partition's topic id, a data directory's identity and its clean-shutdown marker.
 *
 * <p>Start reading at: {@link io.tidelog.storage.checkpoint.StateFile}, which says how a file is
 * replaced, then {@link io.tidelog.storage.checkpoint.OffsetCheckpoint}.
 *
 * <p>Uses: disk, storage.ids, storage.text.
 *
 * <p>Threads: each file has one object, which one thread uses at a time.
 */
package io.tidelog.storage.checkpoint;
