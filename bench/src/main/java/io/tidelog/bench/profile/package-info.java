/**
 * Job: where a running broker's processor time goes, by async-profiler, and counts of its system
 * calls and device writes.
 *
 * <p>Start reading at: {@link io.tidelog.bench.profile.Cost}.
 *
 * <p>Uses: result, async-profiler's library, perf.
 *
 * <p>Threads: one.
 */
package io.tidelog.bench.profile;
