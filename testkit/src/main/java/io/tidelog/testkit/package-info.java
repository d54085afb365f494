/**
 * Job: tools for repeatable fault tests: a simulated disk that loses power, a manual clock, and
 * property tests that shrink their failures.
 *
 * <p>Start reading at: {@link io.tidelog.testkit.SimDisk}, whose doc is the fault model; then
 * {@link io.tidelog.testkit.CrashSweep} and {@link io.tidelog.testkit.Property}.
 *
 * <p>Uses: disk.
 *
 * <p>Threads: a {@code SimDisk} and a {@code SimClock} may be used by any number of threads;
 * results are repeatable only if the order of calls is. Everything else belongs to the test's own
 * thread.
 */
package io.tidelog.testkit;
