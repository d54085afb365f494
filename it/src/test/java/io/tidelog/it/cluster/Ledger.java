package io.tidelog.it.cluster;

import static org.assertj.core.api.Assertions.fail;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * The acknowledged records of one partition, without those of aborted transactions. Its producer
 * retries for ever, so once it has stopped the partition must hold nothing else. Thread-safe.
 */
final class Ledger {
  /**
   * @param value null for a tombstone
   */
  record Entry(String key, String value) {}

  /** A consumer did not get an acknowledged record. */
  static final class Skipped extends AssertionError {
    private Skipped(String message) {
      super(message);
    }
  }

  private final boolean isCompacted;
  private final NavigableMap<Long, Entry> acknowledged = new TreeMap<>();
  private final Map<String, Long> latestOffsets = new HashMap<>();

  Ledger(boolean isCompacted) {
    this.isCompacted = isCompacted;
  }

  synchronized void acknowledge(long offset, Entry entry) {
    if (offset < end()) {
      fail(
          "%s was acknowledged at offset %d, but an earlier record at %d",
          entry, offset, end() - 1);
    }
    acknowledged.put(offset, entry);
    latestOffsets.put(entry.key, offset);
  }

  /** The offset after the last acknowledged record. */
  synchronized long end() {
    return acknowledged.isEmpty() ? 0 : acknowledged.lastKey() + 1;
  }

  synchronized int size() {
    return acknowledged.size();
  }

  /**
   * Checks what a consumer got on its way from offset 0 to the end: only acknowledged records, and
   * all of them that compaction may not remove.
   */
  synchronized void assertServed(String reader, NavigableMap<Long, Entry> got) {
    got.forEach((offset, entry) -> {
      if (!entry.equals(acknowledged.get(offset))) {
        fail(
            "%s got %s at offset %d, where the acknowledged record is %s",
            reader, entry, offset, acknowledged.get(offset));
      }
    });
    NavigableMap<Long, Entry> skipped = new TreeMap<>(acknowledged);
    skipped.keySet().removeIf(offset -> got.containsKey(offset) || isRemovable(offset));
    if (!skipped.isEmpty()) {
      throw new Skipped(
          "%s was led past %d acknowledged records, from %s to %s"
              .formatted(reader, skipped.size(), skipped.firstEntry(), skipped.lastEntry()));
    }
  }

  private boolean isRemovable(long offset) {
    Entry entry = acknowledged.get(offset);
    return isCompacted && (entry.value == null || latestOffsets.get(entry.key) > offset);
  }

  /** Checks one reading of a whole log. A consumer that took longer may miss tombstones. */
  synchronized void assertLatestValues(String reader, NavigableMap<Long, Entry> got) {
    Map<String, String> values = new HashMap<>();
    got.values().forEach(entry -> values.put(entry.key, entry.value));
    Set<String> keys = new HashSet<>(values.keySet());
    keys.addAll(latestOffsets.keySet());
    for (String key : keys) {
      Long offset = latestOffsets.get(key);
      String expected = offset == null ? null : acknowledged.get(offset).value;
      if (!Objects.equals(values.get(key), expected)) {
        fail(
            "%s has the value %s for key %s, but offset %d set it to %s",
            reader, values.get(key), key, offset, expected);
      }
    }
  }
}
