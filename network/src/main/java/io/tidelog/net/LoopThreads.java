package io.tidelog.net;

import io.tidelog.protocol.EventLoop.Write;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Which thread owns a loop. The owner gives the loop up for each write, and takes it back
 * afterwards. If the write lasts, a new thread takes it instead. Thread-safe.
 *
 * <p>Its invariant: <b>at most one thread owns the loop.</b> Only an owner begins a write, each
 * write is another object, and one compare-and-set from that object decides who owns the loop next.
 * So a hand-over is safe at any moment, also one that a pause of the JVM has caused.
 */
@NullMarked
final class LoopThreads {
  private static final Logger LOG = LoggerFactory.getLogger(LoopThreads.class);

  private final String name;
  private final Consumer<Write> successor;

  /** A thread, or the write for which it has given the loop up. */
  private final AtomicReference<Object> owner;

  private volatile Thread latest;

  /** What the watcher found at its last check. */
  private @Nullable Object checked;

  /**
   * @param successor runs the loop on a new thread, which owns it and has left this write behind
   */
  LoopThreads(String name, Runnable first, Consumer<Write> successor) {
    this.name = name;
    this.successor = successor;
    this.latest = new Thread(first, name);
    this.owner = new AtomicReference<>(latest);
  }

  /** The thread that owns the loop, or that makes its write. */
  Thread latest() {
    return latest;
  }

  @SuppressWarnings("ReferenceEquality") // A thread is one object.
  boolean isCurrent() {
    return owner.get() == Thread.currentThread();
  }

  void giveUpFor(Write write) {
    if (!owner.compareAndSet(Thread.currentThread(), write)) {
      throw new IllegalStateException(Thread.currentThread() + " does not own " + name);
    }
  }

  /** Whether the calling thread has become the owner. */
  boolean tryTakeFrom(Write write) {
    return owner.compareAndSet(write, Thread.currentThread());
  }

  /**
   * Starts a successor if the last check has found the same write. Only for the watcher.
   *
   * @return whether a write is running
   */
  @SuppressWarnings("ReferenceEquality") // Each write is another object.
  boolean check() {
    Object before = checked;
    checked = owner.get();
    if (!(checked instanceof Write write)) {
      return false;
    }
    if (write == before) {
      try {
        Thread next = new Thread(() -> takeOver(write), name);
        next.setDaemon(latest.isDaemon());
        next.start();
      } catch (OutOfMemoryError e) {
        LOG.debug("{} waits for its write, because no thread could be started", name, e);
      }
    }
    return true;
  }

  /** The new thread takes the loop itself, so a failure to start leaves it to the old one. */
  private void takeOver(Write write) {
    if (tryTakeFrom(write)) {
      latest = Thread.currentThread();
      successor.accept(write);
    }
  }
}
