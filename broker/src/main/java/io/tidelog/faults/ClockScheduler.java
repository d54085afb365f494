package io.tidelog.faults;

import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.runtime.Scheduler;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs background work on a few threads, with delays measured on a movable clock. Thread-safe. */
public final class ClockScheduler implements Scheduler {
  private static final Logger LOG = LoggerFactory.getLogger(ClockScheduler.class);
  private static final int THREADS = 3;

  private final MovableClock clock;
  private final String threadPrefix;
  private final int maxThreads;
  private final Map<Lane, ClockScheduler> lanes = new EnumMap<>(Lane.class);
  private final List<Thread> threads = new ArrayList<>();
  private final PriorityQueue<Task> queue = new PriorityQueue<>();
  private final List<Periodic> periodics = new ArrayList<>();
  private long nextNumber;
  private int running;
  private boolean isClosed;

  /**
   * @param number keeps the order of tasks that are due at the same time
   */
  private record Task(long dueMs, long number, Runnable work) implements Comparable<Task> {
    @Override
    public int compareTo(Task other) {
      return dueMs == other.dueMs
          ? Long.compare(number, other.number)
          : Long.compare(dueMs, other.dueMs);
    }
  }

  private ClockScheduler(MovableClock clock, String threadPrefix, int maxThreads) {
    this.clock = clock;
    this.threadPrefix = threadPrefix;
    this.maxThreads = maxThreads;
  }

  public static ClockScheduler start(MovableClock clock) {
    ClockScheduler scheduler = new ClockScheduler(clock, "tidelog-background-", THREADS);
    for (Lane lane : Lane.values()) {
      scheduler.lanes.put(lane, new ClockScheduler(clock, lane.threadPrefix, lane.threads));
    }
    return scheduler;
  }

  @Override
  public Scheduler lane(Lane lane) {
    return lanes.getOrDefault(lane, this);
  }

  @Override
  public void allowThreads(int threads) {}

  @Override
  public Platform platform() {
    return Platform.SYSTEM;
  }

  @Override
  public void execute(Runnable work) {
    after(0, work);
  }

  @Override
  public synchronized void after(long delayMs, Runnable work) {
    if (!isClosed) {
      long nowMs = clock.elapsedMs();
      long dueMs = nowMs + Math.min(Math.max(0, delayMs), Long.MAX_VALUE - nowMs);
      if (threads.size() < Math.min(maxThreads, running + queue.size() + 1)) {
        Thread thread = new Thread(this::work, threadPrefix + (threads.size() + 1));
        thread.setDaemon(true);
        thread.start();
        threads.add(thread);
      }
      queue.add(new Task(dueMs, nextNumber++, work));
      notifyAll();
    }
  }

  @Override
  public synchronized void every(long periodMs, Runnable work) {
    Periodic periodic = new Periodic(periodMs, work);
    periodics.add(periodic);
    after(periodMs, periodic);
  }

  @Override
  public long elapsedMs(InstantSource wallClock) {
    return clock.elapsedMs();
  }

  @Override
  public boolean hasTestClock() {
    return true;
  }

  /** Starts the tasks that an advance of the clock made due, and an extra run of periodic ones. */
  synchronized void runPeriodicTasks() {
    for (Periodic periodic : periodics) {
      execute(periodic::runOnce);
    }
    lanes.values().forEach(ClockScheduler::runPeriodicTasks);
    notifyAll();
  }

  /** Whether no task is running or due. */
  public synchronized boolean isIdle() {
    return running == 0
        && untilNextMs() > 0
        && lanes.values().stream().allMatch(ClockScheduler::isIdle);
  }

  private long untilNextMs() {
    return queue.isEmpty() ? Long.MAX_VALUE : queue.peek().dueMs - clock.elapsedMs();
  }

  private void work() {
    for (Runnable work = take(); work != null; work = take()) {
      try {
        work.run();
      } catch (RuntimeException | Error e) {
        LOG.error("Background task failed", e);
      } finally {
        synchronized (this) {
          running--;
        }
      }
    }
  }

  /** Waits for a due task. After close, returns null as soon as none is due. */
  private synchronized Runnable take() {
    for (long waitMs = untilNextMs(); waitMs > 0; waitMs = untilNextMs()) {
      if (isClosed) {
        return null;
      }
      try {
        wait(waitMs);
      } catch (InterruptedException e) {
        LOG.debug("A background thread ignores an interrupt: only close ends it");
      }
    }
    running++;
    return queue.remove().work;
  }

  @Override
  public void close() {
    synchronized (this) {
      isClosed = true;
      long nowMs = clock.elapsedMs();
      queue.removeIf(task -> task.dueMs > nowMs);
      notifyAll();
    }
    boolean isInterrupted = false;
    for (Thread thread : threads) {
      while (thread.isAlive()) {
        try {
          thread.join();
        } catch (InterruptedException e) {
          isInterrupted = true;
        }
      }
    }
    lanes.values().forEach(ClockScheduler::close);
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** A task that repeats, and whose runs never overlap. */
  private final class Periodic implements Runnable {
    private final long periodMs;
    private final Runnable work;

    Periodic(long periodMs, Runnable work) {
      this.periodMs = periodMs;
      this.work = work;
    }

    synchronized void runOnce() {
      work.run();
    }

    @Override
    public void run() {
      try {
        runOnce();
      } finally {
        after(periodMs, this);
      }
    }
  }
}
