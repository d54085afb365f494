package io.tidelog.testkit.fuzz;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;

/** Limits the heap memory that an action may allocate, including what becomes garbage. */
public final class MemoryBound {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
  private static final int TRIES = 3;

  /** The action to measure. */
  public interface Action {
    void run() throws Exception;
  }

  private final long fixedBytes;
  private final long perInputByte;

  private MemoryBound(long fixedBytes, long perInputByte) {
    this.fixedBytes = fixedBytes;
    this.perInputByte = perInputByte;
  }

  /** Allows a fixed number of bytes, plus a number for each input byte. */
  public static MemoryBound of(long fixedBytes, long perInputByte) {
    return new MemoryBound(fixedBytes, perInputByte);
  }

  /**
   * Runs the action. Retries if it exceeds the bound, since the first run may have loaded classes.
   *
   * @throws AssertionError if every attempt exceeds the bound
   */
  public void check(int inputBytes, Action action) throws Exception {
    long most = fixedBytes + perInputByte * inputBytes;
    long taken = 0;
    for (int i = 0; i < TRIES; i++) {
      long before = THREADS.getCurrentThreadAllocatedBytes();
      action.run();
      taken = THREADS.getCurrentThreadAllocatedBytes() - before;
      if (taken <= most) {
        return;
      }
    }
    throw new AssertionError(
        "an input of %d bytes took %d bytes of memory, expected at most %d"
            .formatted(inputBytes, taken, most));
  }
}
