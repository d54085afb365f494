/**
 * Job: the threads and clocks that are passed in, so that a simulation can replace them, and the
 * tools for background work.
 *
 * <p>Start reading at: {@link io.tidelog.storage.runtime.Scheduler}, then {@link
 * io.tidelog.storage.runtime.Platform}.
 *
 * <p>Uses: disk.
 *
 * <p>Threads: any. {@code ThreadScheduler} and {@code ParallelWork} start the threads.
 */
package io.tidelog.storage.runtime;
