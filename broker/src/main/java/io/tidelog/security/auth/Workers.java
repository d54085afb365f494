package io.tidelog.security.auth;

import io.tidelog.net.ListenerSecurity;
import io.tidelog.net.RejectedLogins;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The threads that keep logins off the event loops. They start on demand and end when idle. The
 * pools are separate so that a slow directory server cannot delay TLS handshakes.
 */
final class Workers implements AutoCloseable {
  /** Most of their time may be spent waiting for another server. */
  private static final int LOGIN_THREADS = 8;

  private static final int HANDSHAKE_THREADS =
      Math.max(2, Runtime.getRuntime().availableProcessors() / 2);
  private static final long IDLE_SECONDS = 60;
  private static final long SHUTDOWN_SECONDS = 2;

  private final RejectedLogins rejectedLogins = new RejectedLogins();
  private final ThreadPoolExecutor handshakes = pool("tidelog-tls-", HANDSHAKE_THREADS);
  private final ThreadPoolExecutor logins = pool("tidelog-login-", LOGIN_THREADS);
  private final FairWorkers fairHandshakes = new FairWorkers(handshakes, HANDSHAKE_THREADS);
  private final FairWorkers fairLogins = new FairWorkers(logins, LOGIN_THREADS);

  RejectedLogins rejectedLogins() {
    return rejectedLogins;
  }

  ListenerSecurity.StepRunner handshakes() {
    return fairHandshakes;
  }

  ListenerSecurity.StepRunner logins() {
    return fairLogins;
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

  private static ThreadPoolExecutor pool(String name, int threads) {
    AtomicInteger count = new AtomicInteger();
    ClassLoader plugins = Thread.currentThread().getContextClassLoader();
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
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
