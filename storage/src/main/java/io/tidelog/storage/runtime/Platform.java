package io.tidelog.storage.runtime;

import java.util.Queue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeoutException;

/**
 * The monotonic clock and the threads of a node. A simulation passes one that runs everything on a
 * single thread. A name that ends in "-" gets each thread's number appended. Thread-safe.
 */
public interface Platform {
  /** The real clock and real threads. */
  Platform SYSTEM = new SystemPlatform();

  /** Threads with one queue. */
  interface Pool extends ExecutorService {
    /** Starts all threads now, and keeps them until shutdown. */
    void keepThreads();

    /** Changes the largest number of threads. Surplus threads end after their tasks. */
    void resize(int threads);

    /** Removes a task that has not started, and returns whether it did. */
    boolean remove(Runnable task);

    /** The tasks that wait for a thread. */
    Queue<Runnable> getQueue();

    /** The number of threads that run a task. */
    int getActiveCount();
  }

  /** Nanoseconds from an arbitrary origin. */
  long nanoTime();

  /** A pool of daemon threads, which start on demand and end when they are idle. */
  Pool newPool(String name, int threads);

  /** One daemon thread for delayed tasks. It drops them at shutdown, and later ones too. */
  ScheduledExecutorService newTimer(String name);

  /** Runs work on a new thread, which keeps the JVM alive. */
  void start(String name, Runnable work);

  /** Blocks until other threads have completed the future. Not for an event loop. */
  <T> T await(Future<T> future, long timeoutMs)
      throws InterruptedException, ExecutionException, TimeoutException;
}
