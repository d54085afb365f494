/**
 * Job: checks every batch, index entry and checkpoint of a partition or data directory, and reports
 * what is wrong. It only reads.
 *
 * <p>Start reading at: {@link io.tidelog.verify.Verifier}, then {@link
 * io.tidelog.verify.FindingKind}, the list of all findings.
 *
 * <p>Uses: recovery, log, segment, producer, checkpoint, record, record.compress, disk.
 *
 * <p>Threads: a check runs on threads of its own, as many as its options say, which share the
 * segments and pieces of large ones; they end before it returns. What callers get is immutable.
 */
package io.tidelog.verify;
