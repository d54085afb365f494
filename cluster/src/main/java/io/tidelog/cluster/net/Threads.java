package io.tidelog.cluster.net;

/** Waits that shutdown must finish, even on an interrupted thread. */
public final class Threads {
  private Threads() {}

  /** Waits for a thread to end, and keeps the caller's interrupt status. */
  public static void join(Thread thread) {
    boolean wasInterrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        wasInterrupted = true;
      }
    }
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
