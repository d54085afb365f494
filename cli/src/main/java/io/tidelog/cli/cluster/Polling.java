package io.tidelog.cli.cluster;

import io.tidelog.cli.terminal.CommandException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Waits for the cluster by asking again. */
final class Polling {
  private static final long PAUSE_MS = 200;

  private Polling() {}

  /** Asks at least once. False if the condition has not held within the time. */
  static boolean until(long seconds, BooleanSupplier condition) {
    long startNs = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - startNs >= TimeUnit.SECONDS.toNanos(seconds)) {
        return false;
      }
      pause();
    }
    return true;
  }

  static void pause() {
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(PAUSE_MS));
    if (Thread.currentThread().isInterrupted()) {
      throw CommandException.failed("Interrupted. Run this command again.");
    }
  }
}
