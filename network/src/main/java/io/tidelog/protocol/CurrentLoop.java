package io.tidelog.protocol;

import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Finds the event loop of a thread, for code that has no request to ask. */
@NullMarked
public final class CurrentLoop {
  private static final ThreadLocal<EventLoop> OF_THREAD = new ThreadLocal<>();

  private CurrentLoop() {}

  /** The calling thread has begun to run this loop. */
  public static void set(EventLoop loop) {
    OF_THREAD.set(loop);
  }

  /** The loop that the calling thread owns now. */
  public static Optional<EventLoop> get() {
    return Optional.ofNullable(OF_THREAD.get()).filter(EventLoop::isCurrent);
  }
}
