package io.tidelog.schemas;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/** Drops the least recently used entries beyond a total weight. Thread-safe. */
final class Cache<K, V> {
  private record Weighed<V>(V value, long weight) {}

  private final Map<K, Weighed<V>> entries = new LinkedHashMap<>(16, 0.75f, true);
  private final long maxWeight;
  private long weight;

  Cache(long maxWeight) {
    this.maxWeight = maxWeight;
  }

  /** Null if it is absent. */
  synchronized V get(K key) {
    Weighed<V> entry = entries.get(key);
    return entry == null ? null : entry.value;
  }

  synchronized void put(K key, V value, long valueWeight) {
    Weighed<V> replaced = entries.put(key, new Weighed<>(value, valueWeight));
    weight += valueWeight - (replaced == null ? 0 : replaced.weight);
    Iterator<Weighed<V>> oldest = entries.values().iterator();
    while (weight > maxWeight && entries.size() > 1) {
      weight -= oldest.next().weight;
      oldest.remove();
    }
  }
}
