/**
 * Job: spaces out retries, syncs and repeated log lines.
 *
 * <p>Start reading at: {@link io.tidelog.storage.pace.Backoff}.
 *
 * <p>Uses: nothing of ours.
 *
 * <p>Threads: the caller's. It reads no clock.
 */
package io.tidelog.storage.pace;
