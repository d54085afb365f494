package io.tidelog.protocol;

import java.util.concurrent.Executor;

/**
 * Reads, dispatches and responds for a set of connections, as handlers see it. One thread owns a
 * loop at a time, and is called the loop's thread.
 */
public interface EventLoop extends Executor {
  /** A write of more can take milliseconds when the kernel has to find pages for it. */
  int MAX_SMALL_REQUEST_BYTES = 256 << 10;

  /** Heartbeats, most fetches and single records have no more. */
  int MAX_TINY_REQUEST_BYTES = 4 << 10;

  /**
   * Runs the task on the loop's thread, after what it is doing now. From any thread; order is kept
   * per caller.
   *
   * @throws java.util.concurrent.RejectedExecutionException if the loop has ended
   */
  @Override
  void execute(Runnable task);

  /**
   * Runs the task on the loop's thread once the delay is over, never earlier, up to about a
   * millisecond later. Only from the loop's thread. Delays of less than zero count as zero.
   */
  Timeout schedule(Runnable task, long delayMs);

  /**
   * Makes writes that are usually quick on the calling thread, which saves two hand-offs. They
   * begin when the caller's task or handler has returned, if not earlier, and the loop starts no
   * other request or task before each has returned or was left behind. Only from the loop's thread.
   */
  default void write(Writes writes) {
    Write write = writes.next();
    try {
      for (; write != null; write = writes.next()) {
        write.run();
      }
    } finally {
      while (write != null) {
        write = writes.next();
      }
    }
  }

  /** Whether the caller is on the loop's thread. */
  boolean isCurrent();

  /** The loop's clock: nanoseconds from an arbitrary origin. */
  long nanoTime();

  /**
   * False if no open connection has lately sent it a small request. Only from the loop's thread.
   */
  default boolean servesSmallRequests() {
    return true;
  }

  /** The same for tiny requests, which it remembers longer. Only from the loop's thread. */
  default boolean servesTinyRequests() {
    return true;
  }

  /** Writes that are made one after the other. */
  interface Writes {
    /** Runs on the loop. After it has returned null, it is not called again. */
    Write next();
  }

  /** A call that can block in the kernel. If it does, the loop goes on with another thread. */
  interface Write extends Runnable {
    /** Does not own the loop, so it may do only what a worker may do. */
    @Override
    void run();

    /** Runs on the loop before anything else, if the loop goes on without the write's thread. */
    void leftBehind();

    /** Runs on the loop when a write that was left behind has returned. */
    void returned();
  }

  /** A task that waits for its time. */
  interface Timeout {

    /** Drops the task if it has not run; no effect otherwise. Only from the loop's thread. */
    void cancel();
  }
}
