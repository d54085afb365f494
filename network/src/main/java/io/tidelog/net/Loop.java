package io.tidelog.net;

import io.tidelog.protocol.CurrentLoop;
import io.tidelog.protocol.EventLoop;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One event loop: a thread with a selector that owns some of the connections. Each round it serves
 * the sockets that are ready, then what other threads have queued, then what is due, then
 * connections with responses to send.
 *
 * <p>Writes run between those steps, where the loop's state is in its fields and none is on the
 * stack. So another thread can {@linkplain LoopThreads continue} if one of them blocks.
 */
final class Loop implements EventLoop {
  private static final Logger LOG = LoggerFactory.getLogger(Loop.class);
  private static final int SCRATCH_BYTES = 256 << 10;
  private static final int TASKS_PER_ROUND = 1024;
  private static final long NANOS_PER_MS = 1_000_000;
  private static final long BLOCKED_AFTER_NANOS = 500 * NANOS_PER_MS;
  private static final long IDLE_CHECKS_PER_PERIOD = 8;

  /** What a selection key of a loop stands for. */
  interface Selectable {
    /** The channel is ready for something that its key asks for. */
    void selected();

    /** {@link #selected} threw this; it is not called again unless the key stays. */
    void failed(Throwable cause);
  }

  /** Ends a thread whose loop has gone on without it. */
  private static final class Replaced extends RuntimeException {}

  private final LoopGroup group;
  private final Service service;
  private final Selector selector;
  private final LongSupplier nanoClock;
  private final String name;
  private final LoopThreads threads;
  private final CountDownLatch finished = new CountDownLatch(1);
  private final Deque<SelectionKey> ready = new ArrayDeque<>();
  private final Consumer<SelectionKey> collectReady = ready::add;
  private final Deque<Writes> writes = new ArrayDeque<>();
  private final Timers timers = new Timers();
  private final ByteBuffer scratch = ByteBuffer.allocateDirect(SCRATCH_BYTES);
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean isAsleep = new AtomicBoolean();
  private final Set<Connection> connections = new HashSet<>();
  private final Deque<Connection> queued = new ArrayDeque<>();
  private final Deque<Account> closed = new ArrayDeque<>();
  private final LoopLoad load = new LoopLoad();
  private final StarvedConnections starved;
  private final Coalescing coalescing;
  private final RecentRequests smallRequests = new RecentRequests(MAX_SMALL_REQUEST_BYTES, 32);
  private final RecentRequests tinyRequests = new RecentRequests(MAX_TINY_REQUEST_BYTES, 1024);
  private TlsBuffers tlsBuffers;
  private long round;

  /** The connection whose turn continues after the writes. */
  private Connection awaitsWrites;

  private boolean isDraining;
  private volatile boolean isPaused;
  private volatile boolean hasEnded;

  private Loop(LoopGroup group, Selector selector, LongSupplier nanoClock, int number) {
    this.group = group;
    this.service = group.service().onLoop(number);
    this.selector = selector;
    this.nanoClock = nanoClock;
    this.starved = new StarvedConnections(this, group);
    this.coalescing =
        new Coalescing(TimeUnit.MICROSECONDS.toNanos(service.limits().maxCoalesceMicros()));
    this.name = "tidelog-loop-" + number;
    this.threads =
        new LoopThreads(name, () -> run(this::watchIdle), write -> run(() -> leaveBehind(write)));
  }

  static Loop open(LoopGroup group, LongSupplier nanoClock, int number) throws IOException {
    return new Loop(group, Selector.open(), nanoClock, number);
  }

  void start() {
    threads.latest().start();
  }

  LoopThreads threads() {
    return threads;
  }

  Service service() {
    return service;
  }

  LoopLoad load() {
    return load;
  }

  Selector selector() {
    return selector;
  }

  /** The number of the current round. */
  long round() {
    return round;
  }

  /** See {@link Coalescing#started}. */
  void started(
      Connection connection, Coalescing.Depth depth, int unanswered, int sizeBytes, long nowNanos) {
    coalescing.started(depth, round, unanswered, sizeBytes, nowNanos);
    smallRequests.started(connection, sizeBytes);
    tinyRequests.started(connection, sizeBytes);
  }

  @Override
  public boolean servesSmallRequests() {
    return smallRequests.exist();
  }

  @Override
  public boolean servesTinyRequests() {
    return tinyRequests.exist();
  }

  /** Where the connection whose turn it is writes its responses. */
  ByteBuffer scratch() {
    return scratch;
  }

  /** Allocated for the first TLS connection. */
  TlsBuffers tlsBuffers() {
    if (tlsBuffers == null) {
      tlsBuffers = TlsBuffers.allocate();
    }
    return tlsBuffers;
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
    if (hasEnded && tasks.remove(task)) {
      throw new RejectedExecutionException(name + " has ended");
    }
    if (isPaused) {
      LockSupport.unpark(threads.latest());
    } else if (!isCurrent() && isAsleep.getAndSet(false)) {
      selector.wakeup();
    }
  }

  @Override
  public Timeout schedule(Runnable task, long delayMs) {
    if (!isCurrent()) {
      throw new IllegalStateException("schedule was called outside of " + name);
    }
    return timers.schedule(task, delayMs, nanoTime());
  }

  @Override
  public void write(Writes more) {
    if (!isCurrent()) {
      throw new IllegalStateException("write was called outside of " + name);
    }
    writes.add(more);
  }

  /** Whether a turn must pause, so that the writes can be made. */
  boolean hasWrites() {
    return !writes.isEmpty();
  }

  void resumeAfterWrites(Connection connection) {
    awaitsWrites = connection;
  }

  @Override
  public boolean isCurrent() {
    return threads.isCurrent();
  }

  @Override
  public long nanoTime() {
    return nanoClock.getAsLong();
  }

  /** The name of the thread. */
  @Override
  public String toString() {
    return name;
  }

  private void run(Runnable first) {
    CurrentLoop.set(this);
    service.pool().registerLoop(group.size());
    try {
      runTask(first);
      while (!hasEnded) {
        runRound();
      }
      finish();
    } catch (Replaced e) {
      LOG.debug("A blocked write of {} has returned", name);
    } finally {
      service.pool().unregisterLoop();
    }
  }

  private void runRound() {
    try {
      round++;
      reportClosed();
      select();
      for (SelectionKey key = ready.poll(); key != null; key = ready.poll()) {
        serve(key);
        makeWrites();
      }
      runTasks();
      timers.expire(nanoTime(), this::runTask);
      takeTurns();
    } catch (Replaced e) {
      throw e;
    } catch (Throwable e) {
      report(e);
    }
  }

  /** Makes the writes that the last step has asked for, and continues the turn that waits. */
  private void makeWrites() {
    while (hasWrites() || awaitsWrites != null) {
      if (hasWrites()) {
        nextWrite();
        continue;
      }
      Connection connection = awaitsWrites;
      awaitsWrites = null;
      try {
        connection.resumeTurn();
      } catch (Throwable e) {
        connection.failed(e);
      }
    }
  }

  private void nextWrite() {
    try {
      Write write = writes.element().next();
      if (write != null) {
        make(write);
        return;
      }
    } catch (Replaced e) {
      throw e;
    } catch (Throwable e) {
      report(e);
    }
    writes.remove();
  }

  private void make(Write write) {
    threads.giveUpFor(write);
    group.watcher().writeBegan();
    guard(write);
    if (!threads.tryTakeFrom(write)) {
      try {
        execute(() -> returned(write));
      } catch (RejectedExecutionException e) {
        LOG.debug("{} has already stopped", name);
      }
      throw new Replaced();
    }
  }

  private void leaveBehind(Write write) {
    write.leftBehind();
    service.events().leftBehind(write);
  }

  private void returned(Write write) {
    write.returned();
    service.events().returned(write);
  }

  /** Takes a new connection on. */
  void adopt(SocketChannel channel, Account account, LoopLoad.Share share) throws IOException {
    SelectionKey key = channel.register(selector, SelectionKey.OP_READ);
    Connection connection = new Connection(this, channel, key, account, share);
    key.attach(connection);
    connections.add(connection);
    service.events().connectionOpened();
    connection.start();
    if (isDraining) {
      connection.close();
    }
  }

  /** The connection has closed. */
  void forget(Connection connection) {
    connections.remove(connection);
    smallRequests.closed(connection);
    tinyRequests.closed(connection);
    service.events().connectionClosed();
    service.events().disconnected(connection.peer());
    closed.add(connection.account());
    endIfDrained();
  }

  /** Gives the connection a turn before the loop sleeps again. */
  void queue(Connection connection) {
    queued.add(connection);
  }

  /** Lets the connection read on when there is memory again. */
  void starve(Connection connection) {
    service.events().receiveMemorySpent();
    starved.add(connection);
  }

  /** Closes every connection, whatever it is doing. */
  void closeConnections() {
    List.copyOf(connections).forEach(Connection::close);
  }

  /** See {@link Server#endRevokedLogins}. */
  void endRevokedLogins() {
    List.copyOf(connections).forEach(Connection::endIfRevoked);
  }

  /** Does nothing until the future completes. That counts as idle time, and not as a stall. */
  void suspendUntil(CompletableFuture<Void> resumed) {
    service.events().selecting(nanoTime());
    resumed.join();
    service.events().selected();
  }

  /** Whether its current round has lasted for half a second. Any thread may ask. */
  boolean isBlocked() {
    return service.events().roundNanos(nanoTime()) >= BLOCKED_AFTER_NANOS;
  }

  /** See {@link Server#disconnectWaiting}. Any thread may call this. */
  void disconnectWaiting(long sinceNanos) {
    if (!isBlocked()) {
      execute(() -> closeWaiting(sinceNanos));
      return;
    }
    // On XFS, a read waits for a blocked write of its file. The loop closes these afterwards.
    for (SelectionKey key : selector.keys()) {
      if (key.channel() instanceof SocketChannel socket) {
        try {
          socket.shutdownOutput();
        } catch (IOException alreadyClosed) {
          // Its client no longer waits.
        }
      }
    }
  }

  private void closeWaiting(long sinceNanos) {
    for (Connection connection : List.copyOf(connections)) {
      if (connection.hasWaitedSince(sinceNanos)) {
        connection.closeSilent("its request waits, and other brokers have taken over");
      }
    }
  }

  /** Closes connections that hold memory with a frame that hardly goes on. */
  void closeStalled() {
    long now = nanoTime();
    for (Connection connection : List.copyOf(connections)) {
      if (connection.isStalled(now)) {
        connection.closeSilent("the receive memory is exhausted and the client stalled");
      }
    }
  }

  /** Stops reading; ends when all responses under way have been sent, or when the time is over. */
  void drain() {
    isDraining = true;
    List.copyOf(connections).forEach(Connection::drain);
    timers.schedule(this::end, service.limits().drainMs(), nanoTime());
    endIfDrained();
  }

  /** Waits for the loop to end, unless it is the caller's; returns whether it has. */
  boolean join(long timeoutMs) throws InterruptedException {
    if (isCurrent()) {
      return true;
    }
    if (!finished.await(timeoutMs, TimeUnit.MILLISECONDS)) {
      return false;
    }
    threads.latest().join();
    return true;
  }

  private void select() throws IOException {
    Thread.interrupted(); // an interrupt left by somebody's task would close every channel that is
    // touched next
    ready.clear(); // The selector reports again what a replaced thread has left.
    long nowNanos = nanoTime();
    long waitNanos = queued.isEmpty() ? timers.delayNanos(nowNanos) : 0;
    service.events().selecting(nowNanos);
    long pauseNanos = coalescing.endRound(nowNanos);
    if (pauseNanos > 0 && (waitNanos < 0 || waitNanos > pauseNanos)) {
      pause(pauseNanos);
    }
    isAsleep.set(true);
    boolean mustNotWait = waitNanos == 0 || !tasks.isEmpty() || hasEnded;
    if (mustNotWait) {
      isAsleep.set(false);
      selector.selectNow(collectReady);
    } else {
      long waitMs = waitNanos < 0 ? 0 : (waitNanos + NANOS_PER_MS - 1) / NANOS_PER_MS;
      selector.select(collectReady, waitMs);
      isAsleep.set(false);
    }
    service.events().selected();
  }

  boolean isPaused() {
    return isPaused;
  }

  /** Sockets do not end the pause, but a task does. */
  private void pause(long nanos) {
    isPaused = true;
    if (tasks.isEmpty()) {
      LockSupport.parkNanos(nanos);
    }
    isPaused = false;
  }

  private void serve(SelectionKey key) {
    if (!key.isValid()) {
      return;
    }
    Selectable selectable = (Selectable) key.attachment();
    try {
      selectable.selected();
    } catch (Throwable e) {
      selectable.failed(e);
    }
  }

  /** A closed socket keeps its file descriptor until the next select, and so it keeps its slot. */
  private void reportClosed() {
    for (Account account = closed.poll(); account != null; account = closed.poll()) {
      group.connectionClosed();
      account.releaseDescriptor();
    }
  }

  private void runTasks() {
    Runnable task;
    for (int run = 0; run < TASKS_PER_ROUND && (task = tasks.poll()) != null; run++) {
      runTask(task);
    }
  }

  private void runTask(Runnable task) {
    guard(task);
    makeWrites();
  }

  private void takeTurns() {
    for (int left = queued.size(); left > 0; left--) {
      Connection connection = queued.remove();
      try {
        connection.takeQueuedTurn();
      } catch (Throwable e) {
        connection.failed(e);
      }
      makeWrites();
    }
  }

  private void guard(Runnable task) {
    try {
      task.run();
    } catch (Throwable e) {
      report(e);
    }
  }

  private void report(Throwable error) {
    try {
      LOG.error("{} continues after an internal error", name, error);
    } catch (Throwable unreportable) {
      // There is no memory even to say so. The loop must go on all the same.
    }
  }

  private void watchIdle() {
    long idleMs = service.limits().idleMs();
    long now = nanoTime();
    timers.schedule(this::watchIdle, Math.max(1, idleMs / IDLE_CHECKS_PER_PERIOD), now);
    for (Connection connection : List.copyOf(connections)) {
      if (connection.isIdle(now, idleMs * NANOS_PER_MS)) {
        connection.closeSilent("it was idle for " + idleMs + " ms");
      }
    }
  }

  private void endIfDrained() {
    if (isDraining && connections.isEmpty()) {
      end();
    }
  }

  private void end() {
    hasEnded = true;
  }

  private void finish() {
    List.copyOf(connections).forEach(Connection::close);
    reportClosed();
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      runTask(task);
    }
    service.events().selecting(nanoTime()); // Otherwise its last round would count as a stall.
    try {
      selector.close();
    } catch (IOException e) {
      LOG.warn("Closing the selector of {} failed", name, e);
    }
    finished.countDown();
  }
}
