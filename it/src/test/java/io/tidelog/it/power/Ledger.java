package io.tidelog.it.power;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;

/**
 * What one partition must have, and may have, by the responses that clients got. A topic that is
 * created again gets new ledgers. Thread-safe.
 */
final class Ledger {
  static final String LOST = "acknowledged records are lost";

  /** A record. Its only header has its number, which no other record has. */
  record Entry(String key, long number, boolean isTombstone) {
    static Entry of(String key, Header[] headers, boolean isTombstone) {
      return new Entry(key, Long.parseLong(new String(headers[0].value(), UTF_8)), isTombstone);
    }
  }

  final TopicPartition partition;
  final boolean isCompacted;

  private final Set<Entry> sent = new HashSet<>();

  /** By offset, what a producer or an audit has been told. */
  private final NavigableMap<Long, Entry> known = new TreeMap<>();

  private final Set<Long> compactedOffsets = new HashSet<>();
  private final Set<Long> reusedOffsets = new HashSet<>();
  private long auditedEnd;
  private long minStart;
  private long maxStart;

  Ledger(TopicPartition partition, boolean isCompacted) {
    this.partition = partition;
    this.isCompacted = isCompacted;
  }

  synchronized void sending(Entry entry) {
    sent.add(entry);
  }

  synchronized void acknowledged(long offset, Entry entry) {
    if (known.put(offset, entry) != null) {
      reusedOffsets.add(offset);
    }
  }

  /** Returns the offset for a DeleteRecords that keeps this many acknowledged offsets. */
  synchronized long planDeletion(int kept) {
    maxStart = Math.max(maxStart, known.isEmpty() ? 0 : known.lastKey() + 1 - kept);
    return maxStart;
  }

  synchronized void deletedBefore(long offset) {
    minStart = offset;
  }

  synchronized int compactedRecords() {
    return compactedOffsets.size();
  }

  /**
   * Checks all that a consumer has read.
   *
   * @param hasOneReplica replicas compact independently, so another leader can have more records
   */
  synchronized void audit(
      long start, long end, NavigableMap<Long, Entry> read, boolean hasOneReplica) {
    assertThat(reusedOffsets).as("%s: %s, and their offsets reused", partition, LOST).isEmpty();
    assertThat(start).as("the log start offset of %s", partition).isBetween(minStart, maxStart);
    read.forEach((offset, entry) -> {
      Entry expected = known.putIfAbsent(offset, entry);
      boolean isValid =
          expected == null
              ? offset >= auditedEnd && sent.contains(entry)
              : expected.equals(entry) && !(hasOneReplica && compactedOffsets.contains(offset));
      if (!isValid) {
        throw new AssertionError(
            "%s: offset %d has the revived or foreign %s. Known there: %s"
                .formatted(partition, offset, entry, expected));
      }
    });
    known.headMap(start).clear();
    NavigableMap<Long, Entry> missing = new TreeMap<>(known);
    missing.keySet().removeAll(read.keySet());
    if (isCompacted) {
      excuseCompacted(missing, read);
    }
    assertThat(missing).as("%s ends at offset %d, and %s", partition, end, LOST).isEmpty();
    minStart = start;
    auditedEnd = end;
  }

  /** A key's last record stays. A tombstone may go, but only after all records of its key. */
  private void excuseCompacted(Map<Long, Entry> missing, Map<Long, Entry> read) {
    Map<String, Long> lastOffsets = new HashMap<>();
    known.forEach((offset, entry) -> lastOffsets.put(entry.key, offset));
    Set<String> readKeys = new HashSet<>();
    read.values().forEach(entry -> readKeys.add(entry.key));
    Map.copyOf(missing)
        .forEach((offset, entry) -> {
          if (offset < lastOffsets.get(entry.key)
              || (entry.isTombstone && !readKeys.contains(entry.key))) {
            missing.remove(offset);
            compactedOffsets.add(offset);
          }
        });
  }

  /** Checks the records in the segments of a replica, after an audit. */
  synchronized void assertCopy(String replica, NavigableMap<Long, Entry> stored) {
    assertThat(stored.headMap(auditedEnd).equals(known.headMap(auditedEnd)))
        .as("%s has the records that consumers read from %s", replica, partition)
        .isTrue();
  }
}
