package io.tidelog.storage.store;

import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.segment.Segment;
import java.lang.reflect.Field;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Work that another thread does at a moment of the test's choice, as far as it gets: until it ends,
 * or has to wait for the test's own thread.
 */
public final class Meanwhile {
  private static final int TIMEOUT_SECONDS = 30;

  private FutureTask<Void> task;

  /** What the other thread does. */
  @FunctionalInterface
  public interface Work {
    void run() throws Exception;
  }

  /** Whether it was started. */
  public boolean isStarted() {
    return task != null;
  }

  /**
   * Starts the work, and returns when it has ended or has to wait.
   *
   * @param hasToWait whether the work has reached a lock that the caller holds
   */
  public void start(Work work, BooleanSupplier hasToWait) {
    task =
        new FutureTask<>(() -> {
          work.run();
          return null;
        });
    new Thread(task, "meanwhile").start();
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
    while (!task.isDone() && !hasToWait.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError("The work has neither ended nor reached the expected lock");
      }
      Thread.onSpinWait();
    }
  }

  /** Whether a thread waits for one of a log's locks. */
  public static boolean isAwaited(PartitionLog log) {
    return Stream.of("flushLock", "lock")
        .anyMatch(name -> ((ReentrantLock) field(field(log, "state"), name)).hasQueuedThreads());
  }

  /** Whether a thread has begun to flush, truncate or close a log, or to delete its segments. */
  public static boolean isLocked(PartitionLog log) {
    return ((ReentrantLock) field(field(log, "state"), "flushLock")).isLocked();
  }

  /** Whether the caller keeps a segment from being retired. */
  public static boolean holds(Segment segment) {
    return Thread.holdsLock(segment) || Thread.holdsLock(field(segment, "log"));
  }

  private static Object field(Object owner, String name) {
    try {
      Field field = owner.getClass().getDeclaredField(name);
      field.setAccessible(true);
      return field.get(owner);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(e.getMessage(), e);
    }
  }

  /** Waits until the work has ended, and throws what it threw. */
  public void join() throws Exception {
    task.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }
}
