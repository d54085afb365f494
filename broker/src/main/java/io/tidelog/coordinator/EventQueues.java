package io.tidelog.coordinator;

import io.tidelog.protocol.CurrentLoop;
import io.tidelog.protocol.EventLoop;
import io.tidelog.storage.runtime.Platform;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.NotCoordinatorException;
import org.apache.kafka.coordinator.common.runtime.CoordinatorEvent;
import org.apache.kafka.coordinator.common.runtime.CoordinatorEventProcessor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a coordinator's events, one at a time and in order for each partition. A pool of threads
 * runs them, except for those of the methods that end in OnCaller. A request for a partition that
 * was handed over gets NOT_COORDINATOR. Thread-safe.
 */
public final class EventQueues implements CoordinatorEventProcessor {
  private static final Logger LOG = LoggerFactory.getLogger(EventQueues.class);

  /** The write, its flush and the new high watermark. Then other partitions get the thread. */
  private static final int EVENTS_PER_TURN = 3;

  /**
   * The class, not public, of the runtime's own work, such as a load. Nobody waits for such an
   * event, and failing it would only log an error for each partition at a normal shutdown.
   */
  private static final String INTERNAL_EVENT = "CoordinatorInternalEvent";

  private final Map<Integer, PartitionQueue> queues = new ConcurrentHashMap<>();
  private final LedPartitions led;
  private final Platform platform;
  private final Platform.Pool pool;
  private volatile boolean isClosed;

  /**
   * @param isFromCaller whether the caller of {@link #runOnCaller} has added it
   */
  private record Queued(CoordinatorEvent event, boolean isFromCaller) {}

  public EventQueues(LedPartitions led, Platform platform, String threadPrefix, int threads) {
    this.led = led;
    this.platform = platform;
    pool = platform.newPool(threadPrefix, threads);
    // A thread that failed to start later would leave its partition busy for good.
    pool.keepThreads();
  }

  @Override
  public void enqueueLast(CoordinatorEvent event) {
    if (!rejectIfDeposed(event)) { // A blocked write may hold the queue.
      queueOf(event.key().partition()).add(event, false);
    }
  }

  @Override
  public void enqueueFirst(CoordinatorEvent event) {
    queueOf(event.key().partition()).add(event, true);
  }

  /**
   * Calls the coordinator. If the partition is idle, this thread then runs the events that the call
   * has caused, which saves two hand-offs. It never runs an event that another thread has added.
   *
   * @param isQuick is asked while no event of the partition runs; false leaves all to the pool
   */
  public <T> T runOnCaller(int partition, BooleanSupplier isQuick, Supplier<T> call) {
    return takeTurn(partition, isQuick, call, null);
  }

  /** Like {@link #runOnCaller}, for events that write. A loop must be able to leave them behind. */
  public <T> T writeOnCaller(int partition, BooleanSupplier isQuick, Supplier<T> call) {
    return takeTurn(partition, isQuick, call, CurrentLoop.get().orElse(null));
  }

  /**
   * @param loop runs the events as one of its writes; without it they run at once
   */
  private <T> T takeTurn(
      int partition, BooleanSupplier isQuick, Supplier<T> call, @Nullable EventLoop loop) {
    PartitionQueue queue = queueOf(partition);
    if (!queue.tryClaim()) {
      return call.get();
    }
    boolean isLent = false;
    try {
      boolean mayRun = isQuick.getAsBoolean();
      T result = call.get();
      if (mayRun && loop != null) {
        loop.write(new Turn(partition, queue));
        isLent = true;
      } else if (mayRun) {
        queue.runEvents(true, EVENTS_PER_TURN);
      }
      return result;
    } finally {
      if (!isLent) {
        queue.endTurn();
      }
    }
  }

  /** The rest of a turn that an event loop has claimed. */
  private final class Turn implements EventLoop.Writes, EventLoop.Write {
    private final int partition;
    private final PartitionQueue queue;
    private boolean hasBegun;
    private Runnable unmark;

    Turn(int partition, PartitionQueue queue) {
      this.partition = partition;
      this.queue = queue;
      queue.setCaller(null); // What the loop adds until the turn begins may not be quick.
    }

    @Override
    public EventLoop.Write next() {
      boolean isFirst = !hasBegun;
      hasBegun = true;
      return isFirst ? this : null;
    }

    @Override
    public void run() {
      queue.setCaller(Thread.currentThread());
      try {
        queue.runEvents(true, EVENTS_PER_TURN);
      } finally {
        queue.endTurn();
      }
    }

    @Override
    public void leftBehind() {
      unmark = led.markBlocked(partition);
    }

    @Override
    public void returned() {
      unmark.run();
    }
  }

  /**
   * Reports a new high watermark. If the partition is idle, this thread then completes the requests
   * that waited for it. The events that those cause go to the pool, because this may be a loop that
   * serves followers, and must not write.
   *
   * @param isQuick as for {@link #runOnCaller}
   */
  public void commitOnCaller(int partition, BooleanSupplier isQuick, Runnable report) {
    PartitionQueue queue = queueOf(partition);
    if (isClosed) {
      return; // The runtime would reject the report, and no request waits any more.
    }
    if (!queue.tryClaim()) {
      report.run();
      return;
    }
    try {
      report.run();
      if (isQuick.getAsBoolean()) {
        queue.runEvents(true, 1);
      }
    } finally {
      queue.endTurn();
    }
  }

  private PartitionQueue queueOf(int partition) {
    PartitionQueue known = queues.get(partition);
    return known != null ? known : queues.computeIfAbsent(partition, key -> new PartitionQueue());
  }

  /** Waits for the running events, even if it is interrupted, and fails the waiting requests. */
  @Override
  public void close() {
    isClosed = true;
    boolean isInterrupted = false;
    while (!pool.isTerminated()) {
      try {
        for (PartitionQueue queue : queues.values()) {
          platform.await(queue.idle(), Long.MAX_VALUE);
        }
        pool.shutdown();
        pool.awaitTermination(1, TimeUnit.MINUTES);
      } catch (InterruptedException e) {
        isInterrupted = true;
      } catch (ExecutionException | TimeoutException impossible) {
        throw new IllegalStateException(impossible);
      }
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void run(CoordinatorEvent event) {
    try {
      if (isClosed) {
        if (!isInternal(event)) {
          // Clients retry NOT_COORDINATOR, but not UNKNOWN_SERVER_ERROR.
          event.complete(new NotCoordinatorException("The coordinator is shutting down."));
        }
      } else if (!rejectIfDeposed(event)) {
        event.run();
      }
    } catch (Throwable thrown) {
      LOG.error("{} of a coordinator failed", event, thrown);
      event.complete(thrown);
    }
  }

  private boolean rejectIfDeposed(CoordinatorEvent event) {
    boolean isRejected = led.isDeposed(event.key().partition()) && !isInternal(event);
    if (isRejected) {
      event.complete(new NotCoordinatorException("This broker has handed over " + event.key()));
    }
    return isRejected;
  }

  private static boolean isInternal(CoordinatorEvent event) {
    return event.getClass().getSimpleName().equals(INTERNAL_EVENT);
  }

  private final class PartitionQueue {
    private final Deque<Queued> events = new ArrayDeque<>();

    /** Whether a thread has its turn, or the pool has a task for it. True while events wait. */
    private boolean isBusy;

    /** Null unless it is the turn of a caller of {@link #runOnCaller}. */
    private Thread caller;

    /** Completes when the last turn after {@link #close} has ended. */
    private final CompletableFuture<Void> idle = new CompletableFuture<>();

    synchronized void add(CoordinatorEvent event, boolean isFirst) {
      if (isClosed) {
        throw new RejectedExecutionException("The coordinator is shut down.");
      }
      Queued queued = new Queued(event, Thread.currentThread().equals(caller));
      if (isFirst) {
        events.addFirst(queued);
      } else {
        events.addLast(queued);
      }
      if (!isBusy) {
        isBusy = true;
        pool.execute(this::takeTurn);
      }
    }

    synchronized boolean tryClaim() {
      if (isBusy || isClosed) {
        return false;
      }
      isBusy = true;
      caller = Thread.currentThread();
      return true;
    }

    synchronized void setCaller(Thread thread) {
      caller = thread;
    }

    private void takeTurn() {
      try {
        runEvents(false, EVENTS_PER_TURN);
      } finally {
        endTurn();
      }
    }

    void runEvents(boolean isCaller, int maxEvents) {
      for (int i = 0; i < maxEvents; i++) {
        CoordinatorEvent event = poll(isCaller);
        if (event == null) {
          return;
        }
        run(event);
      }
    }

    private synchronized CoordinatorEvent poll(boolean isCaller) {
      Queued first = events.peek();
      return first == null || (isCaller && !first.isFromCaller) ? null : events.remove().event;
    }

    synchronized void endTurn() {
      caller = null;
      isBusy = !events.isEmpty();
      if (isBusy) {
        pool.execute(this::takeTurn);
      } else if (isClosed) {
        idle.complete(null);
      }
    }

    synchronized CompletableFuture<Void> idle() {
      return isBusy ? idle : CompletableFuture.completedFuture(null);
    }
  }
}
