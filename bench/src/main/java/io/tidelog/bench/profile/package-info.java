/**
 * Job: where a running broker's processor time goes, by async-profiler.
 *
 * <p>Start reading at: {@link io.tidelog.bench.profile.Cost}.
 *
 * <p>Uses: async-profiler's library.
 *
 * <p>Threads: one.
 */
package io.tidelog.bench.profile;
