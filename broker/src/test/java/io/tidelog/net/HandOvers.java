package io.tidelog.net;

/** Plays the watcher of a server's first loop. */
public final class HandOvers {
  private HandOvers() {}

  public static Thread thread(Server server) {
    return ((Loop) server.firstLoop()).threads().latest();
  }

  /** Starts a successor if a write runs during two checks in a row. */
  public static void check(Server server) {
    ((Loop) server.firstLoop()).threads().check();
  }

  /** Call it within a write. Returns when another thread owns the loop. */
  public static void leaveCallerBehind(Server server) {
    LoopThreads threads = ((Loop) server.firstLoop()).threads();
    threads.check();
    threads.check();
    Thread caller = Thread.currentThread();
    Await.await(() -> !caller.equals(threads.latest()));
  }
}
