package io.tidelog.storage.log;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * A thread-safe set of listeners. Thousands of fetches may register and leave on every append, so
 * adding and removing take constant time, and an unchanged set costs one volatile read.
 */
final class ListenerSet<T> {
  private final Set<T> listeners = new LinkedHashSet<>();

  /** Null after a change, until somebody needs the copy. */
  private volatile List<T> copy = Collections.emptyList();

  synchronized void add(T listener) {
    listeners.add(listener);
    copy = null;
  }

  synchronized void remove(T listener) {
    listeners.remove(listener);
    copy = listeners.isEmpty() ? Collections.emptyList() : null;
  }

  /** A copy, so that listeners can be called without the lock and may remove themselves. */
  List<T> snapshot() {
    List<T> known = copy;
    return known != null ? known : newCopy();
  }

  private synchronized List<T> newCopy() {
    List<T> fresh = new ArrayList<>(listeners);
    copy = fresh;
    return fresh;
  }
}
