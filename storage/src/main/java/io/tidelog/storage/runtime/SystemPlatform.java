package io.tidelog.storage.runtime;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;

/** The JVM's clock and threads. */
final class SystemPlatform implements Platform {
  private static final long IDLE_SECONDS = 30;

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public Pool newPool(String name, int threads) {
    return new ThreadPool(name, threads);
  }

  @Override
  public ScheduledExecutorService newTimer(String name) {
    ScheduledThreadPoolExecutor timer =
        new ScheduledThreadPoolExecutor(1, daemons(name), new ThreadPoolExecutor.DiscardPolicy());
    timer.setRemoveOnCancelPolicy(true);
    timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    return timer;
  }

  @Override
  public void start(String name, Runnable work) {
    Thread thread = new Thread(work, name);
    thread.setDaemon(false);
    thread.start();
  }

  @Override
  public <T> T await(Future<T> future, long timeoutMs)
      throws InterruptedException, ExecutionException, TimeoutException {
    return future.get(timeoutMs, TimeUnit.MILLISECONDS);
  }

  private static ThreadFactory daemons(String name) {
    AtomicInteger started = new AtomicInteger();
    return work -> {
      Thread thread =
          new Thread(work, name.endsWith("-") ? name + started.getAndIncrement() : name);
      thread.setDaemon(true);
      return thread;
    };
  }

  private static final class ThreadPool extends ThreadPoolExecutor implements Pool {
    ThreadPool(String name, int threads) {
      super(
          threads,
          threads,
          IDLE_SECONDS,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          daemons(name));
      allowCoreThreadTimeOut(true);
    }

    @Override
    public synchronized void resize(int threads) {
      if (threads > getMaximumPoolSize()) {
        setMaximumPoolSize(threads);
        setCorePoolSize(threads);
      } else if (threads < getMaximumPoolSize()) {
        setCorePoolSize(threads);
        setMaximumPoolSize(threads);
      }
    }

    @Override
    public void keepThreads() {
      allowCoreThreadTimeOut(false);
      prestartAllCoreThreads();
    }
  }
}
