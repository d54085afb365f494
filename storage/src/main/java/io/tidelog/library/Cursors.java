package io.tidelog.library;

import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.StoredCursors;
import io.tidelog.storage.config.Durability;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.view.BrokenInvariant;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * The committed offsets of one log's cursors. Thread-safe. The invariants:
 *
 * <ul>
 *   <li>An offset is written only when the log is durable up to it. So no cursor skips the records
 *       that reuse the offsets of a lost tail.
 *   <li>An offset that moves back is synced, because losing it would skip records.
 *   <li>Segments are deleted only below the lowest offset that is synced in a valid file.
 * </ul>
 */
final class Cursors {
  private final PartitionLog log;
  private final StoredCursors file;
  private final SortedMap<String, CursorState> states = new ConcurrentSkipListMap<>();

  /** Commits and deletions of segments share it. Changing the set of cursors excludes them. */
  private final ReadWriteLock members = new ReentrantReadWriteLock();

  /** Whether the file may have an offset that is not synced. */
  private volatile boolean isDirty;

  private Cursors(PartitionLog log, StoredCursors file) {
    this.log = log;
    this.file = file;
  }

  /** Reads the offsets. Call it before the first append. */
  static Cursors open(PartitionLog log, Shared shared) throws IOException {
    Cursors cursors = new Cursors(log, new StoredCursors(shared.disk(), log.directory()));
    try {
      if (!log.isClosed()) {
        cursors.load(shared);
      }
    } catch (MalformedFileException damage) {
      shared.warn(damage.getMessage());
    }
    return cursors;
  }

  private void load(Shared shared) throws IOException {
    long end = log.view().end();
    for (Map.Entry<String, Long> cursor : file.read().entrySet()) {
      if (cursor.getValue() > end) {
        shared.warn(
            "Cursor %s of %s was at offset %d, but the log has lost records and ends at %d. The cursor continues there."
                .formatted(cursor.getKey(), log.topicPartition(), cursor.getValue(), end));
        file.move(cursor.getKey(), end);
      }
      states.put(
          cursor.getKey(), new CursorState(cursor.getKey(), Math.min(end, cursor.getValue())));
    }
    if (!states.isEmpty()) {
      file.sync();
    }
  }

  /** All cursors by name. Throws if the file is corrupt. */
  List<CursorState> all() throws IOException {
    Log.requireOpen(log);
    file.read();
    return List.copyOf(states.values());
  }

  /** Durably creates a cursor at the log's start offset, unless it exists. */
  CursorState getOrCreate(String name) throws IOException {
    requireValid(name);
    Lock lock = lock(members.writeLock());
    try {
      if (!states.containsKey(name)) {
        create(name);
      }
      return states.get(name);
    } finally {
      lock.unlock();
    }
  }

  private static void requireValid(String name) {
    byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
    if (name.isEmpty()
        || bytes.length > StoredCursors.MAX_NAME_BYTES
        || name.chars().anyMatch(Character::isISOControl)
        || !name.equals(Bytes.text(bytes))) {
      throw new IllegalArgumentException(
          "Invalid cursor name: expected 1 to %d bytes of UTF-8, without control characters."
              .formatted(StoredCursors.MAX_NAME_BYTES));
    }
  }

  private void create(String name) throws IOException {
    SortedMap<String, Long> stored = file.read();
    if (stored.size() >= StoredCursors.MAX_CURSORS && !stored.containsKey(name)) {
      throw new IOException(
          "Cannot create cursor %s: %s has %d cursors, which is the limit."
              .formatted(name, log.topicPartition(), StoredCursors.MAX_CURSORS));
    }
    long start = stored.getOrDefault(name, log.view().localStart());
    syncLogTo(start);
    file.add(name, start);
    states.put(name, new CursorState(name, start));
  }

  /** Durably deletes a cursor, and returns whether it existed. */
  boolean delete(String name) throws IOException {
    Lock lock = lock(members.writeLock());
    try {
      if (file.read().containsKey(name)) {
        file.remove(name);
      }
      return states.remove(name) != null;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Stores an offset with one sync. In a log that does not sync its appends, the records may need
   * that one, and a power cut can then take the cursor back.
   */
  void commit(CursorState cursor, long offset) throws IOException {
    Lock lock = lock(members.readLock());
    cursor.committing.lock();
    try {
      requireExists(cursor);
      if (!cursor.isStored || offset != cursor.committed) {
        cursor.isStored = false;
        store(cursor.name, offset);
        cursor.committed = offset;
        cursor.isStored = true;
      }
    } finally {
      cursor.committing.unlock();
      lock.unlock();
    }
  }

  private void store(String name, long offset) throws IOException {
    boolean hasSynced = syncLogTo(offset); // Then the offset is above every earlier one.
    BrokenInvariant.check(
        offset <= log.syncs().syncedEnd(),
        "cursor <= synced end offset",
        offset,
        log.syncs().syncedEnd());
    file.move(name, offset);
    if (hasSynced && log.settings().durability() == Durability.PAGE_CACHE) {
      isDirty = true;
    } else {
      file.sync();
    }
  }

  void requireExists(CursorState cursor) {
    if (!cursor.equals(states.get(cursor.name))) {
      throw new IllegalStateException("Cursor " + cursor.name + " was deleted.");
    }
  }

  /** Returns whether that took a sync. */
  private boolean syncLogTo(long offset) throws IOException {
    boolean isAhead = offset > log.syncs().syncedEnd();
    if (isAhead) {
      log.flush();
    }
    return isAhead;
  }

  /** Makes all commits durable. */
  void flush() throws IOException {
    Lock lock = members.writeLock();
    lock.lock();
    try {
      if (isDirty && !states.isEmpty()) {
        file.sync();
      }
      isDirty = false;
    } finally {
      lock.unlock();
    }
  }

  /** The committed offsets. Takes no lock. */
  SortedMap<String, Long> committed() {
    SortedMap<String, Long> offsets = new TreeMap<>();
    states.forEach((name, cursor) -> offsets.put(name, cursor.committed));
    return offsets;
  }

  /** The offset that all cursors have passed; 0 if there is none. */
  long lowestCommitted() {
    return states.values().stream().mapToLong(cursor -> cursor.committed).min().orElse(0);
  }

  /** Deletes the segments that end at or below every cursor and a limit. */
  void deleteReadSegments(long limit) throws IOException {
    Lock lock = members.readLock();
    lock.lock();
    try {
      SortedMap<String, Long> stored = file.read();
      if (!log.isClosed() && !stored.isEmpty()) {
        file.sync();
        log.dropSegmentsBelow(Math.min(limit, Collections.min(stored.values())));
      }
    } finally {
      lock.unlock();
    }
  }

  /** Runs a step that closes the log, while no cursor writes to its directory. */
  void excluding(Step step) throws IOException {
    Lock lock = members.writeLock();
    lock.lock();
    try {
      step.run();
    } finally {
      lock.unlock();
    }
  }

  /** Work on files. */
  @FunctionalInterface
  interface Step {
    void run() throws IOException;
  }

  /** Takes a lock, unless the log is closed. */
  private Lock lock(Lock lock) throws IOException {
    lock.lock();
    if (log.isClosed()) {
      lock.unlock();
      Log.requireOpen(log);
    }
    return lock;
  }
}
