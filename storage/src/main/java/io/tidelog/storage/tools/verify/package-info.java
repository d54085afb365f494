/**
 * Job: checks every batch, index entry and checkpoint of a partition or data directory, and reports
 * what is wrong. It only reads.
 *
 * <p>Start reading at: {@link io.tidelog.storage.tools.verify.Verifier}, then {@link
 * io.tidelog.storage.tools.verify.FindingKind}, the list of all findings.
 *
 * <p>Uses: disk, record, record.compress, storage.checkpoint, storage.ids, storage.journal,
 * storage.producer, storage.recovery, storage.scan, storage.segment, storage.txn.
 *
 * <p>Threads: a verification starts as many threads as its options say. They share the segments and
 * pieces of large ones, and end before it returns. Results are immutable.
 */
package io.tidelog.storage.tools.verify;
