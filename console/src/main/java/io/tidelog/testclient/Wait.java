package io.tidelog.testclient;

import io.tidelog.storage.text.Span;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.NullMarked;

/** One wait of a test. It counts real time, because the test may move the broker's clock. */
@NullMarked
final class Wait {
  private static final Duration MAX_TIMEOUT = Duration.ofDays(1);
  private static final long MAX_PAUSE_MS = 25;

  /** Even the last attempt gets this long for a response, so that it can say why it failed. */
  private static final long MIN_RESPONSE_MS = 5_000;

  private final String goal;
  private final long timeoutMs;
  private final long startNanos = System.nanoTime();

  interface Attempt<T> {
    T run() throws NotYet, InterruptedException;
  }

  /**
   * @param goal continues "waiting for"
   */
  Wait(String goal, Duration timeout) {
    if (timeout.isNegative() || timeout.compareTo(MAX_TIMEOUT) > 0) {
      throw new IllegalArgumentException(
          "Invalid timeout " + timeout + ": expected zero to one day.");
    }
    this.goal = goal;
    this.timeoutMs = timeout.toMillis();
  }

  long timeoutMs() {
    return timeoutMs;
  }

  long leftMs() {
    return Math.max(0, timeoutMs - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
  }

  <T> T until(Attempt<T> attempt) {
    return until(attempt, () -> "");
  }

  /**
   * Repeats the attempt until it returns. The last one begins after the timeout.
   *
   * @param background ends the message of a failure
   */
  <T> T until(Attempt<T> attempt, Attempt<String> background) {
    NotYet last = new NotYet("The broker has not responded yet.");
    try {
      for (long pauseMs = 1; ; pauseMs = Math.min(2 * pauseMs, MAX_PAUSE_MS)) {
        boolean isLast = leftMs() == 0;
        try {
          return attempt.run();
        } catch (NotYet notYet) {
          last = notYet;
        }
        if (isLast) {
          throw new AssertionError(
              "Waited %s for %s. %s%s"
                  .formatted(Span.of(timeoutMs), goal, last.reason(), textOf(background)));
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pauseMs));
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
      }
    } catch (InterruptedException e) {
      // JUnit's own timeout interrupts the test, and then shows this exception too.
      Thread.currentThread().interrupt();
      throw new IllegalStateException(
          "Interrupted while waiting for %s. %s".formatted(goal, last.reason()), e);
    }
  }

  private static String textOf(Attempt<String> background) throws InterruptedException {
    try {
      return background.run();
    } catch (NotYet unavailable) {
      return "\nThe clients and groups are unknown. " + unavailable.reason();
    }
  }

  /**
   * @param what starts a sentence, such as "Reading orders-0"
   */
  <T> T result(String what, CompletableFuture<T> future) throws NotYet, InterruptedException {
    try {
      return future.get(leftMs() + MIN_RESPONSE_MS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw new NotYet(what + " failed: " + e.getCause());
    } catch (TimeoutException e) {
      throw new NotYet(what + " got no response.");
    }
  }
}
