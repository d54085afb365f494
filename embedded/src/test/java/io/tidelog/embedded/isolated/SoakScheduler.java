package io.tidelog.embedded.isolated;

import io.tidelog.faults.ClockScheduler;
import io.tidelog.faults.MovableClock;
import io.tidelog.faults.Waiting;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.runtime.Scheduler;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs a node's background work on the movable clock, and its backup rounds on request. Connections
 * keep the real time, so that an advance does not close them as idle.
 */
final class SoakScheduler implements Scheduler.Driven, Platform {
  private static final String BACKUP_THREAD = "tidelog-backup";

  private final MovableClock clock;
  private final ClockScheduler tasks;
  private final long originNanos = System.nanoTime();
  private final AtomicLong skippedNanos = new AtomicLong();
  private final BackupTimer backupTimer = new BackupTimer();

  /** Holds the delayed tasks back. */
  private static final class BackupTimer extends ScheduledThreadPoolExecutor {
    final Queue<Runnable> delayed = new ConcurrentLinkedQueue<>();

    BackupTimer() {
      super(1, work -> new Thread(work, BACKUP_THREAD), new DiscardPolicy());
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable work, long delay, TimeUnit unit) {
      return super.schedule(delay > 0 ? () -> delayed.add(work) : work, 0, unit);
    }

    void runDelayed() {
      for (int left = delayed.size(); left > 0; left--) {
        delayed.remove().run();
      }
    }
  }

  SoakScheduler(MovableClock clock) {
    this.clock = clock;
    this.tasks = ClockScheduler.start(clock);
  }

  /** Runs the tasks that an advance has made due. */
  void catchUp() {
    // A new task wakes the threads, which wait by the real time.
    tasks.execute(() -> {});
    for (Lane lane : Lane.values()) {
      tasks.lane(lane).execute(() -> {});
    }
    Waiting.until("its background tasks", tasks::isIdle);
  }

  /** Advances the time of the connections, and of the tables of recent clients and groups. */
  void skipRealTime(Duration step) {
    skippedNanos.addAndGet(step.toNanos());
  }

  void runBackupRound() {
    Waiting.result(
        "a backup round", CompletableFuture.runAsync(backupTimer::runDelayed, backupTimer));
  }

  @Override
  public long nanoTime() {
    boolean isBackup = Thread.currentThread().getName().equals(BACKUP_THREAD);
    return isBackup
        ? originNanos + TimeUnit.MILLISECONDS.toNanos(clock.elapsedMs())
        : System.nanoTime() + skippedNanos.get();
  }

  @Override
  public ScheduledExecutorService newTimer(String name) {
    return name.equals(BACKUP_THREAD) ? backupTimer : SYSTEM.newTimer(name);
  }

  @Override
  public Pool newPool(String name, int threads) {
    return SYSTEM.newPool(name, threads);
  }

  @Override
  public void start(String name, Runnable work) {
    SYSTEM.start(name, work);
  }

  @Override
  public <T> T await(Future<T> future, long timeoutMs)
      throws InterruptedException, ExecutionException, TimeoutException {
    return SYSTEM.await(future, timeoutMs);
  }

  @Override
  public Platform platform() {
    return this;
  }

  @Override
  public Scheduler lane(Lane lane) {
    return tasks.lane(lane);
  }

  @Override
  public void execute(Runnable work) {
    tasks.execute(work);
  }

  @Override
  public void after(long delayMs, Runnable work) {
    tasks.after(delayMs, work);
  }

  @Override
  public void every(long periodMs, Runnable work) {
    tasks.every(periodMs, work);
  }

  @Override
  public long elapsedMs(InstantSource wallClock) {
    return clock.elapsedMs();
  }

  @Override
  public void close() {
    tasks.close();
  }
}
