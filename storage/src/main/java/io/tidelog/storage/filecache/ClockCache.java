package io.tidelog.storage.filecache;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Bounds the total weight of entries with the clock (second chance) algorithm. Owners keep their
 * own reference to an entry, so a hit sets one flag and only a miss takes the lock. Thread-safe.
 *
 * <p>The hand jumps at random. Producers and consumers visit partitions in turn, and a hand that
 * moved in order would always evict the entry that is needed next.
 */
public final class ClockCache {
  private final long capacity;
  private final List<Entry> entries = new ArrayList<>();

  /** A fixed seed makes runs repeatable. */
  private final SplittableRandom hand = new SplittableRandom(0);

  private volatile long weight;
  private volatile long additions;
  private volatile long evictions;

  /** A cached resource. */
  abstract static class Entry {
    /** Not volatile: a lost update only changes which entry is evicted. */
    private boolean isReferenced;

    /** The index in {@link #entries}, or -1. Guarded by the cache. */
    private int slot = -1;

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
    entry.slot = entries.size();
    entries.add(entry);
    weight = weight + entry.weight();
    additions = additions + 1;
    return evicted;
  }

  /** Evicts up to this much weight below the current total, and returns whether any went. */
  public boolean shrinkBy(long excess) {
    List<Entry> evicted = evictDownTo(weight - excess);
    evicted.forEach(Entry::free);
    return !evicted.isEmpty();
  }

  private synchronized List<Entry> evictDownTo(long target) {
    List<Entry> evicted = new ArrayList<>(0);
    for (int jumps = 2 * entries.size(); jumps > 0 && isAbove(target); jumps--) {
      Entry entry = entries.get(hand.nextInt(entries.size()));
      if (entry.isReferenced) {
        entry.isReferenced = false;
      } else {
        tryEvict(entry, evicted);
      }
    }
    // The last resort ignores the flags, which readers may keep setting.
    for (int slot = entries.size() - 1; slot >= 0 && isAbove(target); slot--) {
      tryEvict(entries.get(slot), evicted);
    }
    return evicted;
  }

  private boolean isAbove(long target) {
    return weight > target && !entries.isEmpty();
  }

  private void tryEvict(Entry entry, List<Entry> evicted) {
    if (entry.tryEvict()) {
      remove(entry);
      evictions = evictions + 1;
      evicted.add(entry);
    }
  }

  /** Removes an entry without freeing it. Returns false if it was already evicted. */
  public synchronized boolean remove(Entry entry) {
    if (entry.slot < 0) {
      return false;
    }
    Entry last = entries.remove(entries.size() - 1);
    if (last != entry) {
      last.slot = entry.slot;
      entries.set(entry.slot, last);
    }
    entry.slot = -1;
    weight = weight - entry.weight();
    return true;
  }

  boolean hasRoomFor(long more) {
    return weight + more <= capacity;
  }

  long capacity() {
    return capacity;
  }

  long weight() {
    return weight;
  }

  public long additions() {
    return additions;
  }

  public long evictions() {
    return evictions;
  }
}
