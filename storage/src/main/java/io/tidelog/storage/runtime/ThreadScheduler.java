package io.tidelog.storage.runtime;

import io.tidelog.disk.GuardedBy;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;

/** A small pool of named daemon threads. */
public final class ThreadScheduler implements Scheduler {
  private static final long IDLE_SECONDS = 30;
  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** With fewer, one task that waits for a disk would hold up the checkpoints and retention. */
  private static final int LEAST_NODE_THREADS = 3;

  private final ScheduledThreadPoolExecutor pool;
  private final BiConsumer<String, Throwable> failures;

  /** Runs the work that has no delay. */
  private final ThreadPoolExecutor atOnce;

  private final Map<Lane, ThreadScheduler> lanes = new EnumMap<>(Lane.class);
  private final boolean isResizable;
  private final int leastThreads;

  @GuardedBy("this")
  private int allowedThreads;

  @GuardedBy("this")
  private int running;

  private ThreadScheduler(
      ScheduledThreadPoolExecutor pool,
      ThreadPoolExecutor atOnce,
      boolean isResizable,
      BiConsumer<String, Throwable> failures) {
    this.pool = pool;
    this.atOnce = atOnce;
    this.isResizable = isResizable;
    this.leastThreads = pool.getCorePoolSize();
    this.allowedThreads = leastThreads;
    this.failures = failures;
  }

  /**
   * Starts the pool. Threads are created on demand.
   *
   * @param threads the maximum number of threads
   * @param failures called when a task throws
   */
  public static ThreadScheduler start(int threads, BiConsumer<String, Throwable> failures) {
    return start(threads, false, failures);
  }

  /** Starts a pool whose size follows {@link #allowThreads}. */
  public static ThreadScheduler startResizable(BiConsumer<String, Throwable> failures) {
    return start(LEAST_NODE_THREADS, true, failures);
  }

  private static ThreadScheduler start(
      int threads, boolean isResizable, BiConsumer<String, Throwable> failures) {
    ScheduledThreadPoolExecutor pool = timedPool(daemons("tidelog-background-"), threads);
    ThreadScheduler scheduler = new ThreadScheduler(pool, pool, isResizable, failures);
    for (Lane lane : Lane.values()) {
      scheduler.lanes.put(lane, start(lane, failures));
    }
    return scheduler;
  }

  private static ThreadScheduler start(Lane lane, BiConsumer<String, Throwable> failures) {
    ThreadFactory daemons = daemons(lane.threadPrefix);
    if (lane != Lane.SYNCS && lane != Lane.CLEANER) {
      ScheduledThreadPoolExecutor pool = timedPool(daemons, lane.threads);
      return new ThreadScheduler(pool, pool, lane == Lane.MOVES, failures);
    }
    // A timed pool starts a thread for each task until it has all of them, and keeps them.
    ThreadPoolExecutor onDemand =
        new ThreadPoolExecutor(
            0,
            lane.threads,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            daemons,
            new ThreadPoolExecutor.DiscardPolicy());
    return new ThreadScheduler(timedPool(daemons, 1), onDemand, false, failures);
  }

  private static ThreadFactory daemons(String prefix) {
    AtomicInteger number = new AtomicInteger();
    return work -> {
      Thread thread = new Thread(work, prefix + number.incrementAndGet());
      thread.setDaemon(true);
      return thread;
    };
  }

  private static ScheduledThreadPoolExecutor timedPool(ThreadFactory daemons, int threads) {
    ScheduledThreadPoolExecutor pool = new ScheduledThreadPoolExecutor(threads, daemons);
    pool.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    pool.setRemoveOnCancelPolicy(true);
    pool.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
    return pool;
  }

  @Override
  public Scheduler lane(Lane lane) {
    return lanes.getOrDefault(lane, this);
  }

  @Override
  public synchronized void allowThreads(int threads) {
    if (isResizable) {
      allowedThreads = Math.max(leastThreads, threads);
      count(0);
    }
  }

  /** A timed pool starts and keeps all its threads, so it gets another only when none is free. */
  private synchronized void count(int startedTasks) {
    running += startedTasks;
    int threads = Math.min(allowedThreads, Math.max(pool.getCorePoolSize(), running + 1));
    if (threads != pool.getCorePoolSize()) {
      pool.setCorePoolSize(threads);
    }
  }

  @Override
  public boolean hasTestClock() {
    return false;
  }

  @Override
  public Platform platform() {
    return Platform.SYSTEM;
  }

  @Override
  public void execute(Runnable work) {
    atOnce.execute(guarded(work));
  }

  @Override
  public void after(long delayMs, Runnable work) {
    Runnable due = pool.equals(atOnce) ? work : () -> execute(work);
    Future<?> unused = pool.schedule(guarded(due), delayMs, TimeUnit.MILLISECONDS);
  }

  @Override
  public void every(long periodMs, Runnable work) {
    if (periodMs % 1000 == 0) {
      repeatAtFullSeconds(TimeUnit.MILLISECONDS.toNanos(periodMs), SECOND_NANOS, guarded(work));
    } else {
      Future<?> unused =
          pool.scheduleWithFixedDelay(guarded(work), periodMs, periodMs, TimeUnit.MILLISECONDS);
    }
  }

  /**
   * Tasks that are due in the same second share one wake-up of the pool.
   *
   * @param maxLateNanos how much the next run may be later than its period
   */
  private void repeatAtFullSeconds(long periodNanos, long maxLateNanos, Runnable work) {
    long shiftNanos = maxLateNanos - Math.floorMod(System.nanoTime() + maxLateNanos, SECOND_NANOS);
    Future<?> unused =
        pool.schedule(
            () -> {
              work.run();
              repeatAtFullSeconds(periodNanos, SECOND_NANOS / 2, work);
            },
            Math.min(periodNanos, Long.MAX_VALUE / 2) + shiftNanos,
            TimeUnit.NANOSECONDS);
  }

  @Override
  public long elapsedMs(InstantSource wallClock) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }

  private Runnable guarded(Runnable work) {
    return () -> {
      try {
        if (isResizable) {
          count(1);
        }
        work.run();
      } catch (RuntimeException | Error e) {
        failures.accept("Background task failed: " + e, e);
      } finally {
        if (isResizable) {
          count(-1);
        }
      }
    };
  }

  @Override
  public void close() {
    end(pool);
    end(atOnce);
    lanes.values().forEach(ThreadScheduler::close);
  }

  private static void end(ThreadPoolExecutor pool) {
    pool.shutdown();
    boolean interrupted = false;
    while (true) {
      try {
        if (pool.awaitTermination(1, TimeUnit.MINUTES)) {
          break;
        }
        pool.shutdownNow();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
