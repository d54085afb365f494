/**
 * Job: a partition's producer state. It keeps each idempotent producer's last batches, to detect
 * duplicates and gaps. It tracks open transactions, and decides which batches and markers may come
 * next. Snapshots avoid replaying the whole log.
 *
 * <p>Start reading at: {@link io.tidelog.storage.producer.ProducerStates}, then {@link
 * io.tidelog.storage.producer.ProducerSnapshots}.
 *
 * <p>Uses: disk, record, storage.ids, storage.limit.
 *
 * <p>Threads: the states of a partition are used under its lock. {@link
 * io.tidelog.storage.producer.ProducerSnapshots#sync} may be called without it.
 */
package io.tidelog.storage.producer;
