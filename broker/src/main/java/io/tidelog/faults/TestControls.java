package io.tidelog.faults;

import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.disk.NioDisk;
import io.tidelog.net.Server;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.replica.CombinedNode;
import io.tidelog.storage.store.Surroundings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/** The clock, the disk and the faults of one broker. They outlive its restarts. */
public record TestControls(MovableClock clock, FaultyDisk disk, InjectedFaults faults) {
  private static final Duration MAX_ADVANCE = Duration.ofDays(36_500);

  /**
   * Begins with the real time and no fault.
   *
   * @param syncs false if the files need not survive a power failure
   */
  public TestControls(boolean syncs) {
    this(new MovableClock(), syncs);
  }

  private TestControls(MovableClock clock, boolean syncs) {
    this(clock, new FaultyDisk(new NioDisk(), clock, syncs), new InjectedFaults());
  }

  /** One run of the broker, from startup to shutdown. Its host makes one call at a time. */
  public static class Run implements BrokerHooks {
    private final TestControls controls;
    private final ClockScheduler scheduler;
    private final List<Server> servers = new ArrayList<>();
    private final long firstProducerId;
    private Components components;
    private volatile CompletableFuture<Void> resumed = CompletableFuture.completedFuture(null);

    public Run(TestControls controls) {
      this(controls, 0);
    }

    /**
     * A run on emptied directories, whose clients may still have the producer ids below this one.
     */
    public Run(TestControls controls, long firstProducerId) {
      this.firstProducerId = firstProducerId;
      this.controls = controls;
      this.scheduler = ClockScheduler.start(controls.clock);
    }

    /** Start the broker with these surroundings, and with this object as its hooks. */
    public Surroundings surroundings() {
      return new Surroundings(
          controls.disk,
          controls.clock,
          new SplittableRandom(),
          scheduler,
          BrokerHooks.loggedEvents());
    }

    @Override
    public Dispatcher beforeListening(Components opened, Dispatcher dispatcher) {
      components = opened;
      if (firstUnusedProducerId() < firstProducerId) {
        skipProducerIds(opened.node());
      }
      return controls.faults.around(dispatcher, opened.node().cache());
    }

    private void skipProducerIds(CombinedNode node) {
      String what = "skipping producer ids";
      if (node.cluster().isEmpty()) {
        Waiting.result(what, node.controller().beginProducerIdsAt(firstProducerId));
        return;
      }
      // Kafka's controller only hands out the next block.
      long id;
      do {
        id = Waiting.result(what, node.control().producerIds().next());
      } while (id < firstProducerId - 1);
    }

    @Override
    public void listening(Server server) {
      servers.add(server);
    }

    public Components components() {
      return components;
    }

    public long firstUnusedProducerId() {
      return Math.max(0, components.node().cache().image().producerIds().nextProducerId());
    }

    /** Returns when all that is due at the new time has happened. */
    public void advanceClock(Duration duration) {
      if (duration.isNegative() || duration.compareTo(MAX_ADVANCE) > 0) {
        throw new IllegalArgumentException(
            "Cannot advance the clock by " + duration + ": expected zero to 100 years.");
      }
      if (components.node().cluster().isPresent()) {
        throw new IllegalStateException("The clock of a cluster cannot be advanced.");
      }
      new ClockAdvance(controls.clock, scheduler, controls.disk, components)
          .by(duration.toMillis());
    }

    /**
     * When this returns, the broker accepts, reads and sends nothing, and its sockets stay open.
     * Its clock, its background tasks and requests without a socket go on. No effect if it is
     * paused. Call {@link #resume} before a shutdown, which may need the other nodes.
     */
    public void pause() {
      if (!isPaused()) {
        resumed = new CompletableFuture<>();
        servers.forEach(server -> Waiting.result("pausing", server.suspendUntil(resumed)));
      }
    }

    /** Ends {@link #pause}. No effect if the broker is not paused. */
    public void resume() {
      resumed.complete(null);
    }

    @Override
    public boolean isPaused() {
      return !resumed.isDone();
    }

    /** A paused broker closes them when it resumes, before it reads from them. */
    public void closeConnections() {
      for (Server server : servers) {
        CompletableFuture<Void> closed = server.closeConnections();
        if (!isPaused()) {
          Waiting.result("closing connections", closed);
        }
      }
    }

    /** If this frees the disk, the broker accepts writes when it returns. */
    public void setDiskFull(boolean isFull) {
      boolean isFreed = controls.disk.isFull() && !isFull;
      controls.disk.setFull(isFull);
      if (isFreed) {
        // One of these tasks checks the free space, and lets produce continue.
        scheduler.runPeriodicTasks();
        Waiting.until("its background tasks", scheduler::isIdle);
      }
    }
  }
}
