/**
 * Job: decides which bytes of a {@code .log} file are valid batches, and where valid batches
 * continue after a corrupt range.
 *
 * <p>Start reading at: {@link io.tidelog.storage.scan.BatchWalk}, which steps from header to
 * header, then {@link io.tidelog.storage.scan.SoundWalk}, which checks the batches and skips
 * corruption. {@link io.tidelog.storage.scan.SegmentBytes} classifies every byte for the tools.
 *
 * <p>Uses: disk, record.
 *
 * <p>Threads: a walk belongs to one thread.
 */
package io.tidelog.storage.scan;
