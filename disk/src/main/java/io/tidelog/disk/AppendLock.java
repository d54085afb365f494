package io.tidelog.disk;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The lock for which a log's producers wait. With assertions on, a thread knows if it holds one.
 */
public final class AppendLock extends ReentrantLock {
  private static final ThreadLocal<int[]> HELD = new ThreadLocal<>();
  private static final boolean IS_COUNTED = AppendLock.class.desiredAssertionStatus();

  /** Whether this thread holds the lock of any log. Always false without assertions. */
  public static boolean isAnyHeld() {
    return HELD.get() != null && HELD.get()[0] > 0;
  }

  private static void count(int change) {
    if (IS_COUNTED) {
      if (HELD.get() == null) {
        HELD.set(new int[1]);
      }
      HELD.get()[0] += change;
    }
  }

  private static boolean counted(boolean isLocked) {
    count(isLocked ? 1 : 0);
    return isLocked;
  }

  @Override
  public void lock() {
    super.lock();
    count(1);
  }

  @Override
  public boolean tryLock() {
    return counted(super.tryLock());
  }

  @Override
  public boolean tryLock(long timeout, TimeUnit unit) throws InterruptedException {
    return counted(super.tryLock(timeout, unit));
  }

  @Override
  public void unlock() {
    super.unlock();
    count(-1);
  }
}
