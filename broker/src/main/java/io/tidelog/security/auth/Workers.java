package io.tidelog.security.auth;

import io.tidelog.net.ListenerSecurity;
import io.tidelog.net.RejectedLogins;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The threads that keep logins off the event loops. They start on demand and end when idle. The
 * pools are separate so that a slow directory server cannot delay TLS handshakes.
 */
final class Workers implements AutoCloseable {
  /** Most of their time may be spent waiting for another server. */
  private static final int LOGIN_THREADS = 8;

  private static final int MAX_QUEUED = 20_000;
  private static final long IDLE_SECONDS = 60;
  private static final long SHUTDOWN_SECONDS = 2;

  private final RejectedLogins rejectedLogins = new RejectedLogins();
  private final ThreadPoolExecutor handshakes =
      pool(
          "tidelog-tls-",
          Math.max(2, Runtime.getRuntime().availableProcessors() / 2),
          new Handshakes());
  private final ThreadPoolExecutor logins =
      pool("tidelog-login-", LOGIN_THREADS, new LinkedBlockingQueue<>(MAX_QUEUED));

  /**
   * A handshake that has begun holds heap, so it goes first. Of the others, the newest goes first:
   * when more clients connect than can be served within their timeout, the oldest are about to
   * leave, and serving those would let nobody in.
   */
  private static final class Handshakes extends PriorityBlockingQueue<Runnable> {
    private static final long serialVersionUID = 1L;

    private final AtomicLong arrivals = new AtomicLong();

    private record Ranked(Runnable task, long rank) implements Runnable, Comparable<Ranked> {
      @Override
      public void run() {
        task.run();
      }

      @Override
      public int compareTo(Ranked other) {
        return Long.compare(rank, other.rank);
      }
    }

    @Override
    public boolean offer(Runnable task) {
      long arrival = arrivals.incrementAndGet();
      long rank = task instanceof ListenerSecurity.Continued ? arrival : Long.MAX_VALUE - arrival;
      return size() < MAX_QUEUED && super.offer(new Ranked(task, rank));
    }
  }

  RejectedLogins rejectedLogins() {
    return rejectedLogins;
  }

  Executor handshakes() {
    return handshakes;
  }

  Executor logins() {
    return logins;
  }

  @Override
  public void close() {
    rejectedLogins.logSuppressed();
    handshakes.shutdownNow();
    logins.shutdownNow();
    try {
      handshakes.awaitTermination(SHUTDOWN_SECONDS, TimeUnit.SECONDS);
      logins.awaitTermination(SHUTDOWN_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static ThreadPoolExecutor pool(String name, int threads, BlockingQueue<Runnable> queue) {
    AtomicInteger count = new AtomicInteger();
    ClassLoader plugins = Thread.currentThread().getContextClassLoader();
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            queue,
            task -> {
              Thread thread = new Thread(task, name + count.getAndIncrement());
              thread.setDaemon(true);
              thread.setContextClassLoader(plugins);
              return thread;
            });
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }
}
