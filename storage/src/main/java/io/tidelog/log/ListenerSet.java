package io.tidelog.log;

import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * A thread-safe set of listeners. Thousands of fetches may register and leave on every append, so
 * adding and removing take constant time, and an empty set costs one volatile read.
 */
final class ListenerSet<T> {
  private final Set<T> listeners = new LinkedHashSet<>();
  private volatile boolean isEmpty = true;

  synchronized void add(T listener) {
    listeners.add(listener);
    isEmpty = false;
  }

  synchronized void remove(T listener) {
    listeners.remove(listener);
    isEmpty = listeners.isEmpty();
  }

  /** A copy, so that listeners can be called without the lock and may remove themselves. */
  List<T> snapshot() {
    if (isEmpty) {
      return Collections.emptyList();
    }
    synchronized (this) {
      return List.copyOf(listeners);
    }
  }
}
