package io.tidelog.activity;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A table within a budget of bytes. Beyond the budget it forgets the entries that were seen longest
 * ago. It never locks an entry, so an entry may call it under its own lock. Thread-safe.
 */
final class Recent<V extends Recent.Entry> {
  abstract static class Entry {
    volatile long seenNanos;
    volatile boolean isForgotten;

    /** Guarded by the table. */
    long bytes;

    /** Many loops may call this, so it writes at most once a millisecond. */
    void seen(long nowNanos) {
      if (nowNanos - seenNanos >= Activity.PRECISION_NANOS) {
        seenNanos = nowNanos;
      }
    }
  }

  private record Aged(Entry entry, long seenNanos) {}

  private static final int ENTRY_BYTES = 400;

  private final long maxBytes;
  private final Map<String, V> entries = new ConcurrentHashMap<>();
  private long bytes;

  Recent(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  @Nullable V find(String key) {
    return entries.get(key);
  }

  /** A new entry counts with the size of its key until it calls {@link #resize}. */
  V findOrAdd(String key, long nowNanos, Supplier<V> fresh) {
    V entry = entries.get(key);
    if (entry == null) {
      V added = fresh.get();
      added.seenNanos = nowNanos;
      entry = entries.putIfAbsent(key, added);
      if (entry == null) {
        entry = added;
        resize(added, ENTRY_BYTES + 2L * key.length());
      }
    }
    entry.seenNanos = nowNanos;
    return entry;
  }

  Collection<V> all() {
    return entries.values();
  }

  synchronized long bytes() {
    return bytes;
  }

  synchronized void resize(Entry entry, long newBytes) {
    if (!entry.isForgotten) {
      bytes += newBytes - entry.bytes;
      entry.bytes = newBytes;
    }
    if (bytes > maxBytes) {
      evict();
    }
  }

  /** Frees an eighth of the budget, so that a flood of new entries rarely sorts. */
  private void evict() {
    List<Aged> oldestFirst = new ArrayList<>();
    entries.values().forEach(entry -> oldestFirst.add(new Aged(entry, entry.seenNanos)));
    oldestFirst.sort(Comparator.comparingLong(Aged::seenNanos));
    for (int i = 0; i < oldestFirst.size() && bytes > maxBytes - maxBytes / 8; i++) {
      release(oldestFirst.get(i).entry);
    }
    entries.values().removeIf(entry -> entry.isForgotten);
  }

  void forgetIf(Predicate<V> isStale) {
    for (V entry : entries.values()) {
      if (isStale.test(entry)) {
        release(entry);
      }
    }
    entries.values().removeIf(entry -> entry.isForgotten);
  }

  private synchronized void release(Entry entry) {
    bytes -= entry.bytes;
    entry.bytes = 0;
    entry.isForgotten = true;
  }
}
