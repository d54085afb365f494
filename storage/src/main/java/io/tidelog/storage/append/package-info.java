/**
 * Job: a batch on its way into a log: its validation, its recompression and its outcome. The
 * package {@code log} writes it.
 *
 * <p>Start reading at: {@link io.tidelog.storage.append.Offer}, then {@link
 * io.tidelog.storage.append.Validation}.
 *
 * <p>Uses: disk, record, storage.config, storage.producer, storage.txn, storage.view.
 *
 * <p>Threads: an offer belongs to one thread at a time, which validates it without the log's lock.
 * All threads share the pool of validators.
 */
package io.tidelog.storage.append;
