package io.tidelog.storage.runtime;

import io.tidelog.disk.GuardedBy;
import java.lang.System.Logger.Level;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Calls a program's logger in order, on a thread that holds no lock. The engine reports events
 * under its locks, and a logging handler may append to a log under a lock of its own. Thread-safe.
 */
@NullMarked
public final class QueuedLogger {
  /** Further messages are dropped while the handler is that far behind. */
  private static final int MAX_QUEUED = 100_000;

  private static final long MAX_WAIT_MS = 1000;

  private final System.Logger logger;
  private final Executor thread =
      new ThreadPoolExecutor(
          0, 1, 1, TimeUnit.MILLISECONDS, new LinkedBlockingQueue<>(), QueuedLogger::newThread);

  @GuardedBy("this")
  private int queued;

  @GuardedBy("this")
  private CountDownLatch last = new CountDownLatch(0);

  public QueuedLogger(Class<?> source) {
    this.logger = System.getLogger(source.getName());
  }

  /** It ends with the queue, and is no daemon, so that a program's last messages appear. */
  private static Thread newThread(Runnable work) {
    Thread thread = new Thread(work, "tidelog-logger");
    thread.setDaemon(false);
    return thread;
  }

  public void log(Level level, String message) {
    if (logger.isLoggable(level)) {
      add(() -> logger.log(level, message));
    }
  }

  public void error(String message, Throwable cause) {
    add(() -> logger.log(Level.ERROR, message, cause));
  }

  private synchronized void add(Runnable call) {
    if (queued < MAX_QUEUED) {
      CountDownLatch done = new CountDownLatch(1);
      thread.execute(() -> run(call, done));
      queued++;
      last = done;
    }
  }

  private void run(Runnable call, CountDownLatch done) {
    synchronized (this) {
      queued--;
    }
    try {
      call.run();
    } finally {
      done.countDown();
    }
  }

  /** Waits for the messages so far, but only briefly: the caller may hold the handler's lock. */
  public void flush() {
    CountDownLatch awaited;
    synchronized (this) {
      awaited = last;
    }
    try {
      boolean unused = awaited.await(MAX_WAIT_MS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
