package io.tidelog.simulation;

import io.tidelog.clock.ClockWatch;
import io.tidelog.protocol.EventLoop;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.testkit.PowerCut;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.utils.Time;

/** One run of a broker's JVM. Its threads are events, which interleave between tasks. */
final class BrokerProcess implements Scheduler.Driven, Platform, Time {
  final Machine machine;
  final EventLoop loop = new Loop();
  long pausedUntilMs;
  long syncsHangUntilMs;
  long writesHangUntilMs;

  /** The newest pool of each name. */
  final Map<String, SimExecutor> pools = new HashMap<>();

  private final Events events;
  private final NodeDisks disks;
  private boolean hasEnded;
  private boolean isSchedulerClosed;

  /** Unwinds a startup or shutdown whose process has ended meanwhile. */
  private static final class Ended extends Error {
    private static final long serialVersionUID = 1L;
  }

  BrokerProcess(Events events, Machine machine, NodeDisks disks) {
    this.events = events;
    this.machine = machine;
    this.disks = disks;
  }

  boolean isAlive() {
    return !hasEnded && !disks.isPowerCut();
  }

  long waitsUntilMs(Events.Needs needs) {
    return Math.max(
        pausedUntilMs,
        switch (needs) {
          case NOTHING -> 0;
          case WRITES -> writesHangUntilMs;
          case SYNCS -> syncsHangUntilMs;
        });
  }

  void end() {
    hasEnded = true;
  }

  void run(Runnable work) {
    try {
      work.run();
    } catch (RuntimeException | PowerCut | Ended e) {
      if (isAlive()) {
        throw e;
      }
    }
    if (!hasEnded && !events.isAside()) {
      machine.afterEvent();
    }
  }

  /** How long a task waits for its thread. */
  long threadDelayMs() {
    return events.fault(4) ? events.random.nextInt(300) : events.random.nextInt(2);
  }

  // ---- Scheduler

  @Override
  public void execute(Runnable work) {
    after(0, work);
  }

  @Override
  public void after(long delayMs, Runnable work) {
    inStreamOf(work, () -> afterExactly(delayMs + threadDelayMs(), work));
  }

  /** The exchange of clocks runs aside, so that it does not change the course of a seed. */
  private void inStreamOf(Runnable work, Runnable scheduling) {
    if (work.getClass().getNestHost() == ClockWatch.class) {
      events.aside(scheduling);
    } else {
      scheduling.run();
    }
  }

  @Override
  public long elapsedMs(InstantSource wallClock) {
    return events.clock.millis();
  }

  private Events.Event afterExactly(long delayMs, Runnable work) {
    return events.after(
        this,
        delayMs,
        () -> {
          if (!isSchedulerClosed) {
            work.run();
          }
        });
  }

  @Override
  public void every(long periodMs, Runnable work) {
    Runnable round =
        () -> {
          work.run();
          every(periodMs, work);
        };
    inStreamOf(work, () -> after(periodMs, round));
  }

  @Override
  public Scheduler lane(Lane lane) {
    return lane == Lane.SYNCS ? new Syncs() : this;
  }

  /** Each sync takes its own time, so they end out of order, and some outlast a whole fault. */
  private final class Syncs implements Scheduler.Driven {
    @Override
    public void execute(Runnable work) {
      boolean isLate = events.fault(4);
      if (isLate) {
        events.count("late sync");
      }
      afterExactly(events.random.nextInt(isLate ? 1500 : events.percent(20) ? 20 : 3), work)
          .needs(Events.Needs.SYNCS);
    }

    @Override
    public void after(long delayMs, Runnable work) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void every(long periodMs, Runnable work) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
  }

  @Override
  public Platform platform() {
    return this;
  }

  @Override
  public void close() {
    isSchedulerClosed = true;
  }

  // ---- Platform

  @Override
  public long nanoTime() {
    return TimeUnit.MILLISECONDS.toNanos(events.nowMs());
  }

  @Override
  public Pool newPool(String name, int threads) {
    SimExecutor pool = new SimExecutor(events, this, Events.Needs.WRITES);
    pools.put(name, pool);
    return pool;
  }

  @Override
  public ScheduledExecutorService newTimer(String name) {
    boolean sendsHeartbeats = name.equals("tidelog-node-" + machine.id + "-timer");
    return new SimExecutor(
        events, this, sendsHeartbeats ? Events.Needs.NOTHING : Events.Needs.WRITES);
  }

  @Override
  public void start(String name, Runnable work) {
    events.after(this, 0, work);
  }

  /** The rest of the cluster runs inside this call. */
  @Override
  public <T> T await(Future<T> future, long timeoutMs)
      throws InterruptedException, ExecutionException, TimeoutException {
    boolean[] isDue = {false};
    Events.Event timeout = events.after(this, timeoutMs, () -> isDue[0] = true);
    while (isAlive() && ((!future.isDone() && !isDue[0]) || pausedUntilMs > events.nowMs())) {
      events.runNext();
    }
    timeout.cancel();
    if (!isAlive()) {
      throw new Ended();
    }
    return future.get(0, TimeUnit.MILLISECONDS);
  }

  // ---- Kafka's clock

  @Override
  public long milliseconds() {
    return events.clock.millis() + machine.clockShiftMs;
  }

  @Override
  public long nanoseconds() {
    return nanoTime();
  }

  @Override
  public void sleep(long ms) {
    throw new UnsupportedOperationException("A simulated broker cannot sleep");
  }

  private final class Loop implements EventLoop {
    private boolean isCurrent;

    @Override
    public void execute(Runnable task) {
      schedule(task, 0);
    }

    @Override
    public EventLoop.Timeout schedule(Runnable task, long delayMs) {
      return events.after(
              BrokerProcess.this,
              delayMs,
              () -> {
                isCurrent = true;
                try {
                  task.run();
                } finally {
                  isCurrent = false;
                }
              })
          ::cancel;
    }

    @Override
    public boolean isCurrent() {
      return isCurrent;
    }

    @Override
    public long nanoTime() {
      return BrokerProcess.this.nanoTime();
    }
  }
}
