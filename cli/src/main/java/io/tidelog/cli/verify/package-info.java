/**
 * Job: {@code tidelog verify}: checks data directories and prints the findings.
 *
 * <p>Start reading at: {@link io.tidelog.cli.verify.VerifyCommand}.
 *
 * <p>Uses: cli.remote, text, tiered.inspect, cli.terminal, coordinator.txn, metadata.repair,
 * verify, checkpoint, producer, disk, picocli.
 *
 * <p>Threads: the main thread; the verifier threads report their progress.
 */
package io.tidelog.cli.verify;
