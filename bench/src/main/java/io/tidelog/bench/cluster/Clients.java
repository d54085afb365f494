package io.tidelog.bench.cluster;

import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.wire.Pause;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/** The clients of a load. They work on threads of their own until they are closed. */
abstract class Clients implements AutoCloseable {
  private static final Duration START_TIMEOUT = Duration.ofMinutes(2);
  private static final double RATE_TOLERANCE = 0.05;
  private static final long POLL_MS = 20;
  private static final int DIGITS = 3;

  private final List<Thread> threads = new ArrayList<>();
  private final AtomicReference<Throwable> failure = new AtomicReference<>();
  private final CountDownLatch stopped = new CountDownLatch(1);
  private long takenNs = System.nanoTime();

  /** What the clients did in one window. */
  static final class Window {
    final double seconds;
    final Sample sample = new Sample();

    /** The reasons why the sample is invalid. */
    final List<String> faults = new ArrayList<>();

    Window(double seconds) {
      this.seconds = seconds;
    }

    /** A rate that is too high is a fault too: the window then has the work of an earlier time. */
    void requireRate(String what, double count, double perSecond) {
      if (Math.abs(count / seconds / perSecond - 1) > RATE_TOLERANCE) {
        faults.add("%.0f %s a second instead of %.0f".formatted(count / seconds, what, perSecond));
      }
    }

    /** Adds the median and the p99, whose aim is to be no higher than Kafka's. */
    void addLatencies(String name, Histogram nanos, boolean hasAim) {
      Figure p99 = Figure.of(name + " p99", "ms");
      sample
          .with(Figure.of(name + " p50", "ms"), nanos.getValueAtPercentile(50) / 1e6)
          .with(hasAim ? p99.atMost(1) : p99, nanos.getValueAtPercentile(99) / 1e6);
    }
  }

  /** A window, and its number of records, requests or transactions. */
  record Work(Window window, double units) {}

  /** The body of a thread. */
  interface Task {
    void run() throws Exception;
  }

  /** Starts the threads, and returns when the load runs. */
  abstract void start() throws Exception;

  /** What the work is counted in, such as "record". */
  abstract String unit();

  /** Adds the figures since the last call to a window, and returns the units of work. */
  abstract double count(Window window);

  /** Ends a window, and begins the next. */
  final Work take() throws IOException {
    requireNoFailure();
    long now = System.nanoTime();
    Window window = new Window((now - takenNs) / 1e9);
    takenNs = now;
    return new Work(window, count(window));
  }

  static Recorder latencies() {
    return new Recorder(DIGITS);
  }

  final void run(Task task) {
    Thread thread =
        new Thread(() -> {
          try {
            task.run();
          } catch (Exception e) {
            fail(e);
          }
        });
    thread.setUncaughtExceptionHandler((ended, error) -> fail(error));
    threads.add(thread);
    thread.start();
  }

  final void fail(Throwable cause) {
    failure.compareAndSet(null, cause);
  }

  private void requireNoFailure() throws IOException {
    if (failure.get() != null) {
      throw new IOException("a client failed: " + failure.get(), failure.get());
    }
  }

  final boolean isRunning() {
    return stopped.getCount() > 0;
  }

  /** Waits until a time of System.nanoTime. Returns false at once when the clients are closed. */
  final boolean runsAt(long dueNs) throws InterruptedException {
    return !stopped.await(dueNs - System.nanoTime(), TimeUnit.NANOSECONDS);
  }

  final void await(String what, BooleanSupplier condition)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    while (!condition.getAsBoolean()) {
      requireNoFailure();
      if (System.nanoTime() > deadline) {
        throw new IOException("timed out after " + START_TIMEOUT + ", waiting until " + what);
      }
      Pause.millis(POLL_MS);
    }
  }

  /** Tells the threads to end, and does not wait for them. */
  final void stop() {
    stopped.countDown();
  }

  @Override
  public final void close() throws IOException {
    stop();
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      fail(e);
    }
    requireNoFailure();
  }
}
