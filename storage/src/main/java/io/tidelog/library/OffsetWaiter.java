package io.tidelog.library;

import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.LogListener;
import io.tidelog.storage.log.PartitionLog;
import java.io.IOException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/** Blocks threads until an offset of a log is committed and readable. */
final class OffsetWaiter implements LogListener {
  private final PartitionLog log;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  OffsetWaiter(PartitionLog log) {
    this.log = log;
  }

  @Override
  public void moved(PartitionLog unused) {
    lock.lock();
    try {
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits until the last stable offset is above an offset.
   *
   * @return false if the time ran out
   * @throws LogClosedException if the log is closed first
   */
  boolean awaitBeyond(long offset, long timeoutNs) throws IOException, InterruptedException {
    lock.lock();
    try {
      long leftNs = timeoutNs;
      while (log.view().stable() <= offset && !log.isClosed()) {
        if (leftNs <= 0) {
          return false;
        }
        leftNs = changed.awaitNanos(leftNs);
      }
    } finally {
      lock.unlock();
    }
    if (log.view().stable() <= offset) {
      log.flush(); // The log is closed, so this throws the reason.
    }
    return true;
  }

  /** Whether a thread waits in {@link #awaitBeyond}. */
  boolean hasWaiter() {
    lock.lock();
    try {
      return lock.hasWaiters(changed);
    } finally {
      lock.unlock();
    }
  }
}
