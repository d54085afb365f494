package io.tidelog.coordinator;

import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.runtime.Scheduler.Lane;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import org.apache.kafka.server.util.timer.Timer;
import org.apache.kafka.server.util.timer.TimerTask;
import org.apache.kafka.server.util.timer.TimerTaskEntry;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a coordinator's timed tasks on the broker's scheduler. Delays are measured on its monotonic
 * time, so a step of the wall clock neither ends nor extends a session.
 *
 * <p>The coordinator cancels most tasks early (each heartbeat replaces one), and a cancelled task
 * does not notify its timer. Cancelled tasks are therefore purged whenever the queue has doubled,
 * which bounds memory at about twice that of the live tasks.
 *
 * <p>Thread-safe. Tasks run on the scheduler's threads, outside the lock.
 */
public final class ClockTimer implements Timer {
  private static final Logger LOG = LoggerFactory.getLogger(ClockTimer.class);

  /** Small, because a cancelled task keeps its request alive, which the collector has to copy. */
  private static final int SMALLEST_SWEEP = 64;

  private final InstantSource clock;
  private final Scheduler scheduler;
  private final PriorityQueue<TimerTaskEntry> waiting =
      new PriorityQueue<>((a, b) -> Long.compare(a.expirationMs, b.expirationMs));
  private int sweepAbove = SMALLEST_SWEEP;
  private long nextWakeMs = Long.MAX_VALUE;
  private long latestMs = Long.MIN_VALUE;
  private boolean closed;

  public ClockTimer(ClockTime time, Scheduler scheduler) {
    this.clock = time.clock();
    this.scheduler = scheduler.lane(Lane.TIMERS);
  }

  @Override
  public synchronized void add(TimerTask task) {
    if (closed) {
      return;
    }
    waiting.add(new TimerTaskEntry(task, nowMs() + task.delayMs));
    if (waiting.size() > sweepAbove) {
      waiting.removeIf(TimerTaskEntry::cancelled);
      sweepAbove = Math.max(SMALLEST_SWEEP, 2 * waiting.size());
    }
    wakeForNext();
  }

  /** Repeats the work until the timer is closed, also after a run that failed. */
  public void every(long periodMs, Runnable work) {
    add(
        new TimerTask(periodMs) {
          @Override
          public void run() {
            try {
              work.run();
            } finally {
              every(periodMs, work);
            }
          }
        });
  }

  /** The monotonic time, in milliseconds from any origin. */
  public synchronized long nowMs() {
    latestMs = Math.max(latestMs, scheduler.elapsedMs(clock));
    return latestMs;
  }

  private void wakeForNext() {
    // Those of finished writes are first. Each keeps its records alive, and would cost a wake-up.
    while (!waiting.isEmpty() && waiting.peek().cancelled()) {
      waiting.poll();
    }
    TimerTaskEntry next = waiting.peek();
    if (next != null && next.expirationMs < nextWakeMs) {
      long wakeMs = next.expirationMs;
      nextWakeMs = wakeMs;
      long delayMs = Math.max(0, wakeMs - nowMs());
      long elapsedAtWakeMs = latestMs + delayMs;
      scheduler.after(delayMs, () -> wake(wakeMs, elapsedAtWakeMs));
    }
  }

  private void wake(long wakeMs, long elapsedAtWakeMs) {
    for (TimerTask task : takeDue(wakeMs, elapsedAtWakeMs)) {
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        LOG.error("A timed task of a coordinator failed: {}", task, e);
      }
    }
  }

  private synchronized List<TimerTask> takeDue(long wakeMs, long elapsedAtWakeMs) {
    latestMs = Math.max(latestMs, elapsedAtWakeMs);
    if (nextWakeMs == wakeMs) {
      nextWakeMs = Long.MAX_VALUE;
    }
    long now = nowMs();
    List<TimerTask> due = new ArrayList<>();
    while (!waiting.isEmpty() && waiting.peek().expirationMs <= now) {
      TimerTaskEntry entry = waiting.poll();
      if (!entry.cancelled()) {
        due.add(entry.timerTask);
      }
    }
    wakeForNext();
    return due;
  }

  /** The scheduler drives this timer, so there is nothing to advance. */
  @Override
  public boolean advanceClock(long timeoutMs) {
    return false;
  }

  @Override
  public synchronized int size() {
    return waiting.size();
  }

  /** Drops the waiting tasks and all that are added later. */
  @Override
  public synchronized void close() {
    closed = true;
    waiting.clear();
  }
}
