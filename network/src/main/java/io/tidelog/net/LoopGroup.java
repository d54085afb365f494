package io.tidelog.net;

import io.tidelog.disk.GuardedBy;
import java.io.IOException;
import java.nio.channels.ClosedSelectorException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The loops of a server, and what concerns them all. */
final class LoopGroup {
  private static final Logger LOG = LoggerFactory.getLogger(LoopGroup.class);

  /** How much longer than draining the end of a loop may take: its current task has to return. */
  private static final long END_MS = 10_000;

  /** A write is left behind after one or two of these. A usual one takes microseconds. */
  private static final long WRITE_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Service service;
  private final WriteWatcher watcher;
  private final List<Loop> loops = new CopyOnWriteArrayList<>();
  private final AtomicInteger openConnections = new AtomicInteger();
  private final CompletableFuture<Void> closing = new CompletableFuture<>();
  private int lastChosen;

  /** So many loops, from the first, get new connections. The others serve those that they have. */
  private volatile int size;

  @GuardedBy("this")
  private boolean isClosed;

  private LoopGroup(Service service) {
    this.service = service;
    this.watcher = new WriteWatcher(WRITE_CHECK_NANOS, this::checkWrites);
  }

  static LoopGroup open(Service service, int size, LongSupplier nanoClock) throws IOException {
    LoopGroup group = new LoopGroup(service);
    try {
      for (int number = 0; number < size; number++) {
        group.loops.add(Loop.open(group, nanoClock, number));
      }
      group.size = size;
      return group;
    } catch (IOException e) {
      for (Loop loop : group.loops) {
        loop.selector().close();
      }
      throw e;
    }
  }

  Service service() {
    return service;
  }

  WriteWatcher watcher() {
    return watcher;
  }

  private boolean checkWrites() {
    boolean isWriting = false;
    for (Loop loop : loops) {
      isWriting |= loop.threads().check();
    }
    return isWriting;
  }

  int size() {
    return size;
  }

  /** Starts the loops that are missing. It ends none, so no client is disconnected. */
  synchronized void resize(int wanted) throws IOException {
    while (!isClosed && loops.size() < wanted) {
      Loop loop = Loop.open(this, first()::nanoTime, loops.size());
      loop.start();
      loops.add(loop);
      size = loops.size();
    }
    size = Math.min(wanted, loops.size());
  }

  /** The loop that accepts. */
  Loop first() {
    return loops.get(0);
  }

  /**
   * The loop for the next connection: the one with the least {@link LoopLoad} that is not blocked.
   * Equal ones take turns. For the accepting loop alone.
   */
  Loop next(long nowNanos) {
    int count = size;
    int start = lastChosen + 1;
    long least = Long.MAX_VALUE;
    for (int i = 0; i < count; i++) {
      int number = (start + i) % count;
      Loop loop = loops.get(number);
      long weight = loop.load().weight(nowNanos);
      if (weight < least && (number == 0 || !loop.isBlocked())) {
        least = weight;
        lastChosen = number;
      }
    }
    return loops.get(lastChosen);
  }

  /** Starts the threads. */
  void start() {
    watcher.start();
    loops.forEach(Loop::start);
  }

  int openConnections() {
    return openConnections.get();
  }

  void connectionOpened() {
    openConnections.incrementAndGet();
  }

  /** Called exactly once for each call of {@link #connectionOpened}. */
  void connectionClosed() {
    openConnections.decrementAndGet();
  }

  /** Has every loop close the connections that hold memory with a frame that does not go on. */
  void closeStalled() {
    onEach(Loop::closeStalled);
  }

  void drainRetrying() {
    service.retrying().forEach(Connection::drainIfHarmless);
  }

  /** See {@link Server#endRevokedLogins}. */
  void endRevokedLogins() {
    for (Loop loop : loops) {
      try {
        loop.execute(loop::endRevokedLogins);
      } catch (RejectedExecutionException e) {
        LOG.debug("{} has already stopped", loop);
      }
    }
  }

  /** Completes when every loop has closed its connections. */
  CompletableFuture<Void> closeConnections() {
    return CompletableFuture.allOf(
        loops.stream()
            .map(loop -> CompletableFuture.runAsync(loop::closeConnections, loop))
            .toArray(CompletableFuture<?>[]::new));
  }

  /** See {@link Server#suspendUntil}. */
  CompletableFuture<Void> suspendUntil(CompletableFuture<Void> resumed) {
    CompletableFuture<Void> end = resumed.acceptEither(closing, nothing -> {});
    return CompletableFuture.allOf(
        loops.stream().map(loop -> suspend(loop, end)).toArray(CompletableFuture<?>[]::new));
  }

  private static CompletableFuture<Void> suspend(Loop loop, CompletableFuture<Void> end) {
    CompletableFuture<Void> suspended = new CompletableFuture<>();
    loop.execute(() -> {
      suspended.complete(null);
      loop.suspendUntil(end);
    });
    return suspended;
  }

  void disconnectWaiting(long waitedMs) {
    long sinceNanos = first().nanoTime() - TimeUnit.MILLISECONDS.toNanos(waitedMs);
    for (Loop loop : loops) {
      try {
        loop.disconnectWaiting(sinceNanos);
      } catch (ClosedSelectorException | RejectedExecutionException e) {
        LOG.debug("{} has already stopped", loop);
      }
    }
  }

  /** Lets all loops drain and end, and waits for their threads. */
  void close() {
    synchronized (this) {
      isClosed = true;
    }
    onEach(Loop::drain);
    closing.complete(null);
    boolean isInterrupted = false;
    for (Loop loop : loops) {
      try {
        if (!loop.join(service.limits().drainMs() + END_MS)) {
          LOG.error("{} did not stop because a request handler has not returned", loop);
        }
      } catch (InterruptedException e) {
        isInterrupted = true;
      }
    }
    watcher.close();
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void onEach(Consumer<Loop> action) {
    for (Loop loop : loops) {
      try {
        loop.execute(() -> action.accept(loop));
      } catch (RejectedExecutionException e) {
        LOG.debug("{} has already stopped", loop);
      }
    }
  }
}
