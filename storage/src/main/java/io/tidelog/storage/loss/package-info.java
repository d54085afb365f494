/**
 * Job: the durable record of the offsets that a log should have and cannot read. The package {@code
 * heal} acts on it.
 *
 * <p>Start reading at: {@link io.tidelog.storage.loss.LostRanges}.
 *
 * <p>Uses: disk, storage.checkpoint, storage.ids, storage.scan, storage.segment, storage.view.
 *
 * <p>Threads: any. Readers take no lock.
 */
package io.tidelog.storage.loss;
