package io.tidelog.simulation;

import io.tidelog.storage.runtime.Platform;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Delayed;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/** A pool or a timer of a simulated process. It starts its tasks in order, one at a time. */
final class SimExecutor extends AbstractExecutorService
    implements Platform.Pool, ScheduledExecutorService {
  private final Events events;
  private final BrokerProcess process;
  private final Events.Needs needs;
  private final Queue<Runnable> queue = new ArrayDeque<>();
  private boolean isShutdown;

  /** How many tasks were handed to it. */
  int handOffs;

  SimExecutor(Events events, BrokerProcess process, Events.Needs needs) {
    this.needs = needs;
    this.events = events;
    this.process = process;
  }

  @Override
  public void execute(Runnable task) {
    if (isShutdown) {
      throw new RejectedExecutionException("The pool is shut down");
    }
    if (events.isAside()) {
      events.after(process, process.threadDelayMs(), task).needs(needs);
      return;
    }
    handOffs++;
    queue.add(task);
    events.after(process, process.threadDelayMs(), this::runFirst).needs(needs);
  }

  private void runFirst() {
    if (!queue.isEmpty()) {
      queue.remove().run();
    }
  }

  @Override
  public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
    Timed timed = new Timed(events.nowMs() + unit.toMillis(delay));
    events
        .after(
            process,
            unit.toMillis(delay),
            () -> {
              if (!isShutdown && !timed.isCancelled()) {
                task.run();
                timed.complete(null);
              }
            })
        .needs(needs);
    return timed;
  }

  private final class Timed extends CompletableFuture<Void> implements ScheduledFuture<Void> {
    private final long dueMs;
    private boolean isCancelled;

    Timed(long dueMs) {
      this.dueMs = dueMs;
    }

    /** Without the exception, whose stack trace would take most of a simulation's time. */
    @Override
    public boolean cancel(boolean mayInterrupt) {
      isCancelled |= complete(null);
      return isCancelled;
    }

    @Override
    public boolean isCancelled() {
      return isCancelled;
    }

    @Override
    public long getDelay(TimeUnit unit) {
      return unit.convert(dueMs - events.nowMs(), TimeUnit.MILLISECONDS);
    }

    @Override
    public int compareTo(Delayed other) {
      return Long.compare(getDelay(TimeUnit.MILLISECONDS), other.getDelay(TimeUnit.MILLISECONDS));
    }
  }

  @Override
  public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
    throw new UnsupportedOperationException();
  }

  @Override
  public ScheduledFuture<?> scheduleAtFixedRate(
      Runnable task, long first, long period, TimeUnit unit) {
    throw new UnsupportedOperationException();
  }

  @Override
  public ScheduledFuture<?> scheduleWithFixedDelay(
      Runnable task, long first, long delay, TimeUnit unit) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void keepThreads() {}

  @Override
  public void resize(int threads) {}

  @Override
  public boolean remove(Runnable task) {
    return queue.remove(task);
  }

  @Override
  public Queue<Runnable> getQueue() {
    return queue;
  }

  @Override
  public int getActiveCount() {
    return 0;
  }

  @Override
  public void shutdown() {
    isShutdown = true;
  }

  @Override
  public List<Runnable> shutdownNow() {
    List<Runnable> dropped = List.copyOf(queue);
    queue.clear();
    shutdown();
    return dropped;
  }

  @Override
  public boolean isShutdown() {
    return isShutdown;
  }

  @Override
  public boolean isTerminated() {
    return isShutdown && queue.isEmpty();
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) {
    while (!queue.isEmpty()) {
      runFirst();
    }
    return isTerminated();
  }
}
