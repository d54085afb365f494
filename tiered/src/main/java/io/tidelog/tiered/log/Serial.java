package io.tidelog.tiered.log;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;

/** Runs tasks in order and one at a time, on the threads of another executor. Thread-safe. */
final class Serial implements Executor {
  private final Executor threads;
  private final Queue<Runnable> tasks = new ArrayDeque<>();

  Serial(Executor threads) {
    this.threads = threads;
  }

  @Override
  public void execute(Runnable task) {
    synchronized (this) {
      tasks.add(task);
      if (tasks.size() > 1) {
        return;
      }
    }
    threads.execute(this::runFirst);
  }

  /** Each task is a turn of its own, so that other work gets the thread in between. */
  private void runFirst() {
    try {
      first().run();
    } finally {
      if (removeFirst()) {
        threads.execute(this::runFirst);
      }
    }
  }

  private synchronized Runnable first() {
    return tasks.element();
  }

  private synchronized boolean removeFirst() {
    tasks.remove();
    return !tasks.isEmpty();
  }
}
