package io.tidelog.console.access;

import io.tidelog.console.http.HttpException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Limits how many requests of one kind run and wait, so that they cannot take all threads.
 * Thread-safe.
 */
public final class Lane {
  private static final long MAX_WAIT_S = 15;

  private final String what;
  private final Semaphore admitted;
  private final Semaphore running;

  /**
   * @param what a plural noun for the error message
   */
  public Lane(String what, int maxRunning, int maxWaiting) {
    this.what = what;
    this.admitted = new Semaphore(maxRunning + maxWaiting);
    this.running = new Semaphore(maxRunning, true);
  }

  /**
   * Waits for a place. The caller must then call {@link #leave}.
   *
   * @throws HttpException with status 503 if too many wait, or the wait takes too long
   */
  public void enter() {
    if (admitted.tryAcquire()) {
      try {
        if (running.tryAcquire(MAX_WAIT_S, TimeUnit.SECONDS)) {
          return;
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      admitted.release();
    }
    throw HttpException.unavailable("The console is busy with other " + what + ". Try again.");
  }

  public void leave() {
    running.release();
    admitted.release();
  }
}
