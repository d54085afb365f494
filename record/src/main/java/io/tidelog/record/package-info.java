/**
 * Job: reads, writes and validates record batches of format version 2, as views over bytes.
 *
 * <p>Start reading at: {@link io.tidelog.record.RecordBatch}, whose table is the format of a batch,
 * then {@link io.tidelog.record.RecordCursor} for its records and {@link
 * io.tidelog.record.BatchValidator} for what may be appended.
 *
 * <p>Uses: the JDK alone.
 *
 * <p>Threads: views are stateless and as thread-safe as their bytes. Cursors, writers, validators
 * and codecs keep buffers and belong to one thread each.
 *
 * <p>Format version 2, introduced in Kafka 0.11, is the only supported one. Batches of versions 0
 * and 1 are rejected.
 */
package io.tidelog.record;
