package io.tidelog.segment;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Bounds the total weight of entries with the clock (second chance) algorithm. Owners keep their
 * own reference to an entry, so a hit sets one flag and only a miss takes the lock. Thread-safe.
 */
final class ClockCache {
  private final long capacity;
  private final Set<Entry> oldestFirst = new LinkedHashSet<>();
  private volatile long weight;
  private volatile long additions;
  private volatile long evictions;

  /** A cached resource. */
  abstract static class Entry {
    /** Not volatile: a lost update only changes which entry is evicted. */
    private boolean isReferenced;

    /** Records a hit. */
    final void touch() {
      if (!isReferenced) {
        isReferenced = true;
      }
    }

    abstract int weight();

    /** Stops further use, unless the entry is in use. Runs under the cache's lock. */
    abstract boolean tryEvict();

    /** Frees the resource after {@link #tryEvict} has succeeded. Runs outside the lock. */
    abstract void free();
  }

  ClockCache(long capacity) {
    this.capacity = capacity;
  }

  /** Adds an entry and evicts others. The capacity is exceeded only by entries that are in use. */
  void add(Entry entry) {
    link(entry).forEach(Entry::free);
  }

  private synchronized List<Entry> link(Entry entry) {
    List<Entry> evicted = evictDownTo(capacity - entry.weight());
    oldestFirst.add(entry);
    weight = weight + entry.weight();
    additions = additions + 1;
    return evicted;
  }

  /** Evicts up to this much weight below the current total, and returns whether any went. */
  boolean shrinkBy(long excess) {
    List<Entry> evicted = evictDownTo(weight - excess);
    evicted.forEach(Entry::free);
    return !evicted.isEmpty();
  }

  private synchronized List<Entry> evictDownTo(long target) {
    List<Entry> evicted = new ArrayList<>(0);
    int size = oldestFirst.size();
    // The second round ignores the flags, which readers may keep setting.
    for (int step = 0; step < 2 * size && weight > target && !oldestFirst.isEmpty(); step++) {
      Entry oldest = oldestFirst.iterator().next();
      oldestFirst.remove(oldest);
      boolean isSpared = oldest.isReferenced && step < size;
      oldest.isReferenced = false;
      if (!isSpared && oldest.tryEvict()) {
        weight = weight - oldest.weight();
        evictions = evictions + 1;
        evicted.add(oldest);
      } else {
        oldestFirst.add(oldest);
      }
    }
    return evicted;
  }

  /** Removes an entry without freeing it. Returns false if it was already evicted. */
  synchronized boolean remove(Entry entry) {
    boolean isRemoved = oldestFirst.remove(entry);
    if (isRemoved) {
      weight = weight - entry.weight();
    }
    return isRemoved;
  }

  long capacity() {
    return capacity;
  }

  long weight() {
    return weight;
  }

  long additions() {
    return additions;
  }

  long evictions() {
    return evictions;
  }
}
