package io.tidelog.storage.compaction;

import io.tidelog.record.RecordCursor;
import io.tidelog.storage.scan.CorruptLogException;
import java.util.function.Predicate;

/**
 * The next few records of a batch, with their keys hashed. Nearly every lookup in the offset map
 * misses the processor's caches. A group lets those misses overlap. For one thread.
 */
final class KeyGroup {
  private static final int MAX_RECORDS = 128;

  private final RecordWalk walk;
  private final KeyOffsets keys;
  private final long[] firsts = new long[MAX_RECORDS];
  private final long[] seconds = new long[MAX_RECORDS];
  private final long[] offsets = new long[MAX_RECORDS];
  private final int[] indexes = new int[MAX_RECORDS];
  private int size;
  private int current;
  private boolean hasMore;
  private Predicate<RecordCursor> isWanted;

  /** Keeps the compiler from removing the reads. */
  @SuppressWarnings("UnusedVariable")
  private int touched;

  KeyGroup(RecordWalk walk, KeyOffsets keys) {
    this.walk = walk;
    this.keys = keys;
  }

  /**
   * Begins the current batch of a segment.
   *
   * @param wanted sees each record once, in order, and accepts only records that have a key
   */
  void open(OpenSegment source, Predicate<RecordCursor> wanted) throws CorruptLogException {
    isWanted = wanted;
    size = 0;
    hasMore = true;
    walk.open(source);
  }

  /** Moves to the next wanted record; false after the last one. */
  boolean next() throws CorruptLogException {
    if (++current >= size) {
      fill();
    }
    return current < size;
  }

  private void fill() throws CorruptLogException {
    RecordCursor record = walk.record();
    KeyHash hash = keys.hash();
    size = 0;
    current = 0;
    while (hasMore && size < MAX_RECORDS) {
      hasMore = walk.next();
      if (hasMore && isWanted.test(record)) {
        hash.compute(walk.key(), record.keySizeBytes());
        firsts[size] = hash.first();
        seconds[size] = hash.second();
        offsets[size] = record.offset();
        indexes[size++] = record.index();
      }
    }
    int sum = 0;
    for (int i = 0; i < size; i++) {
      sum += keys.touch(firsts[i]);
    }
    touched = sum;
  }

  long offset() {
    return offsets[current];
  }

  /** The record's index in its batch. */
  int index() {
    return indexes[current];
  }

  /** Makes the record the latest of its key. */
  void put() {
    keys.put(firsts[current], seconds[current], offset());
  }

  /** Whether the offset map has a later record with the same key. */
  boolean isSuperseded() {
    return offset() < keys.get(firsts[current], seconds[current]);
  }
}
