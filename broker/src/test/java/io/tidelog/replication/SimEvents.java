package io.tidelog.replication;

import io.tidelog.testkit.SimClock;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.PriorityQueue;
import java.util.SplittableRandom;

/** The time, the randomness and the one thread of a simulation. */
final class SimEvents {
  private static final int TRACE_LINES = 60;

  final SimClock clock = new SimClock();
  final SplittableRandom random;

  /** While false, no message is lost, late or duplicated. */
  boolean hasFaults = true;

  private final PriorityQueue<Event> queue =
      new PriorityQueue<>(Comparator.comparingLong(Event::dueMs).thenComparingLong(Event::number));
  private final Deque<String> trace = new ArrayDeque<>();
  private long count;

  private record Event(long dueMs, long number, Runnable work) {}

  SimEvents(long seed) {
    this.random = new SplittableRandom(seed);
  }

  long nowMs() {
    return clock.millis() - SimClock.START_MS;
  }

  void after(long delayMs, Runnable work) {
    queue.add(new Event(nowMs() + Math.max(0, delayMs), count++, work));
  }

  void runNext() {
    Event next = queue.remove();
    clock.advanceMs(next.dueMs - nowMs());
    next.work.run();
  }

  boolean percent(int chance) {
    return random.nextInt(100) < chance;
  }

  boolean fault(int percent) {
    return hasFaults && percent(percent);
  }

  /** How long a message takes; some are very late. */
  long latencyMs() {
    return fault(2) ? random.nextLong(100, 2000) : random.nextLong(1, 15);
  }

  void note(String line) {
    trace.add(nowMs() + " " + line);
    if (trace.size() > Integer.getInteger("sim.trace", TRACE_LINES)) {
      trace.remove();
    }
  }

  String trace() {
    return String.join("\n", trace);
  }
}
