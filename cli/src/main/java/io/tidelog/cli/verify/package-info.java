/**
 * Job: {@code tidelog verify}: checks data directories and prints the findings.
 *
 * <p>Start reading at: {@link io.tidelog.cli.verify.VerifyCommand}.
 *
 * <p>Uses: cli.remote, cli.terminal, coordinator.txn, disk, metadata.repair, storage.checkpoint,
 * storage.ids, storage.text, storage.tools.verify, tiered.inspect, picocli.
 *
 * <p>Threads: the main thread; the verifier threads report their progress.
 */
package io.tidelog.cli.verify;
