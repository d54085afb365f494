package io.tidelog.simulation;

import io.tidelog.testkit.SimClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.TreeMap;

/** The time, the randomness, the trace and the one thread of a simulation. */
final class Events {
  private static final int MAX_EVENTS_AT_ONE_TIME = 100_000;

  final SimClock clock = new SimClock();

  /** The stream of the current event. */
  SplittableRandom random;

  private final SplittableRandom usual;
  private final SplittableRandom aside;

  /** While false, no message is lost or late, and no thread is slow. */
  boolean hasFaults;

  /** The broker process whose code runs now; null for clients, faults and the controller. */
  BrokerProcess current;

  private final PriorityQueue<Event> queue = new PriorityQueue<>();
  private final List<String> trace = new ArrayList<>();
  private final Map<String, Integer> counts = new TreeMap<>();
  private long scheduled;
  private long digest;
  private long nowMs;
  private int eventsAtThisTime;
  private Violation violation;

  /** What an event needs of the disks. Any thread may write, unless it is known not to. */
  enum Needs {
    NOTHING,
    WRITES,
    SYNCS
  }

  /** Work that waits for its time. */
  static final class Event implements Comparable<Event> {
    private final BrokerProcess owner;
    private final long number;
    private long dueMs;
    private Runnable work;
    private Needs needs = Needs.WRITES;
    private boolean isAside;

    private Event(BrokerProcess owner, long dueMs, long number, Runnable work) {
      this.owner = owner;
      this.dueMs = dueMs;
      this.number = number;
      this.work = work;
    }

    Event needs(Needs what) {
      needs = what;
      return this;
    }

    void cancel() {
      work = null;
    }

    @Override
    public int compareTo(Event other) {
      return dueMs != other.dueMs
          ? Long.compare(dueMs, other.dueMs)
          : Long.compare(number, other.number);
    }
  }

  Events(long seed) {
    this.usual = new SplittableRandom(seed);
    this.aside = new SplittableRandom(Long.reverse(seed) - 1);
    this.random = usual;
  }

  long nowMs() {
    return nowMs;
  }

  Event after(long delayMs, Runnable work) {
    return after(null, delayMs, work);
  }

  /** The work of a process waits while that is paused, and is dropped when it ends. */
  Event after(BrokerProcess owner, long delayMs, Runnable work) {
    long bounded = Math.max(0, Math.min(delayMs, Integer.MAX_VALUE));
    Event event = new Event(owner, nowMs + bounded, scheduled++, work);
    event.isAside = isAside();
    queue.add(event);
    return event;
  }

  /** Runs work, and all events that follow from it, without a draw from the usual stream. */
  void aside(Runnable work) {
    runWith(aside, work);
  }

  /** Leaves the stream of {@link #aside}, whose events no check observes. */
  void asUsual(Runnable work) {
    runWith(usual, work);
  }

  private void runWith(SplittableRandom stream, Runnable work) {
    SplittableRandom outer = random;
    random = stream;
    work.run();
    random = outer;
  }

  boolean isAside() {
    return random.equals(aside);
  }

  /** Runs the next event. A broker that blocks in its startup or shutdown calls this too. */
  void runNext() {
    throwIfViolated();
    Event next = queue.remove();
    if (next.work == null || (next.owner != null && !next.owner.isAlive())) {
      return;
    }
    eventsAtThisTime = next.dueMs == nowMs ? eventsAtThisTime + 1 : 0;
    check(eventsAtThisTime < MAX_EVENTS_AT_ONE_TIME, "Tasks start each other without end");
    clock.advanceMs(next.dueMs - nowMs);
    nowMs = next.dueMs;
    if (next.owner != null && next.owner.waitsUntilMs(next.needs) > nowMs) {
      next.dueMs = next.owner.waitsUntilMs(next.needs);
      queue.add(next);
      return;
    }
    digest = 31 * digest + nowMs + next.number;
    BrokerProcess outer = current;
    SplittableRandom outerRandom = random;
    current = next.owner;
    random = next.isAside ? aside : usual;
    try {
      if (next.owner == null) {
        next.work.run();
      } else {
        next.owner.run(next.work);
      }
    } catch (RuntimeException | AssertionError e) {
      fail("Uncaught: " + e, e);
    } finally {
      current = outer;
      random = outerRandom;
    }
    throwIfViolated();
  }

  /** The broker's code may catch a violation, so the first one is kept and thrown again. */
  void fail(String problem, Throwable cause) {
    if (violation == null) {
      violation = new Violation(problem, cause);
      note("VIOLATION: " + problem);
    }
  }

  void check(boolean holds, String problem, Object... arguments) {
    if (!holds) {
      fail(String.format(Locale.ROOT, problem, arguments), null);
      throw violation;
    }
  }

  private void throwIfViolated() {
    if (violation != null) {
      throw violation;
    }
  }

  boolean percent(int chance) {
    return random.nextInt(100) < chance;
  }

  boolean fault(int percent) {
    return hasFaults && percent(percent);
  }

  <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  void note(String line) {
    digest = 31 * digest + line.hashCode();
    logged(line);
  }

  /** Adds a line that does not count for the digest, because logging depends on settings. */
  void logged(String line) {
    trace.add(nowMs + " " + line);
  }

  /** Counts something that a sample of seeds must go through. */
  void count(String what) {
    count(what, 1);
  }

  void count(String what, long times) {
    if (times > 0) {
      counts.merge(what, Math.toIntExact(times), Integer::sum);
    }
  }

  Map<String, Integer> counts() {
    return counts;
  }

  List<String> trace() {
    return trace;
  }

  /** A hash of the time and the order of all events. */
  long digest() {
    return digest;
  }
}
