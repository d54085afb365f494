package io.tidelog.library;

import io.tidelog.storage.checkpoint.StoredOptions;
import io.tidelog.storage.checkpoint.StoredOptions.Option;
import io.tidelog.storage.checkpoint.TieredMarker;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.PartitionLog;
import java.io.IOException;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.NullMarked;

/** The writes, cursors and options of a {@link Log} in an open directory. Thread-safe. */
@NullMarked
final class WritableLog {
  private final PartitionLog log;
  private final Shared shared;
  private final OffsetWaiter waiter;
  private final Cursors offsets;
  private final Trimmer trimmer;
  private final LogWriter writer;
  private final Log api;

  WritableLog(PartitionLog log, Shared shared, Policy policy) throws IOException {
    this.log = log;
    this.shared = shared;
    this.waiter = new OffsetWaiter(log);
    this.offsets = Cursors.open(log, shared);
    this.trimmer = new Trimmer(log, shared, offsets, policy.options().has(Option.DELETE_WHEN_READ));
    this.writer = new LogWriter(log, shared, waiter, trimmer, policy);
    this.api = new Log(new EngineSource(log, waiter, shared.encoders()), () -> this);
    log.addListener(waiter);
  }

  Log api() {
    return api;
  }

  LogWriter writer() {
    return writer;
  }

  StoredOptions options() throws IOException {
    Policy policy = writer.policy();
    if (policy.origin() instanceof Policy.Corrupt corrupt) {
      throw corrupt.damage();
    }
    return policy.options();
  }

  Cursor cursor(String name) throws IOException {
    try {
      return open(offsets.getOrCreate(name));
    } catch (LogClosedException e) {
      throw Log.failure(e);
    }
  }

  List<Cursor> cursors() throws IOException {
    return offsets.all().stream().map(this::open).toList();
  }

  private Cursor open(CursorState state) {
    return new Cursor(state, api, offsets, trimmer, shared);
  }

  boolean deleteCursor(String name) throws IOException {
    boolean existed = offsets.delete(name);
    trimmer.cursorsMoved();
    return existed;
  }

  /** Takes no lock. */
  SortedMap<String, Long> committedOffsets() {
    return offsets.committed();
  }

  void flush() throws IOException {
    try {
      log.flush();
      offsets.flush();
    } catch (LogClosedException e) {
      throw Log.failure(e);
    }
  }

  void deleteBefore(long offset) throws IOException {
    try {
      log.logStart().plan(offset);
      log.logStart().advanceAfterPlan(offset);
    } catch (LogClosedException e) {
      throw Log.failure(e);
    }
    shared.store().enforceRetention(log);
  }

  void compact() throws IOException, InterruptedException {
    if (!log.settings().compacts()) {
      throw new IllegalStateException(
          "Cannot compact " + api + ": open it with LogOptions.compacted() first.");
    }
    try {
      log.rollIfNotEmpty();
      writer.commitAll();
      shared.store().compactor().compactAndWait(log);
    } catch (LogClosedException e) {
      throw Log.failure(e);
    }
  }

  Policy policy() {
    return writer.policy();
  }

  void apply(Policy policy) throws IOException {
    Log.requireOpen(log);
    if (new TieredMarker(shared.disk(), log.directory()).exists()) {
      throw new IllegalArgumentException(
          api + " has records in a remote store, so only the broker can set its configs.");
    }
    try {
      writer.apply(policy);
    } catch (LogClosedException e) {
      throw Log.failure(e);
    }
  }

  void delete() throws IOException {
    offsets.excluding(() -> shared.store().delete(log.topicPartition()));
  }

  /** Deletes what it may, for an append to any log that has found the disk full. */
  void freeSpace() {
    trimmer.trimNow();
  }

  /** The futures of its asynchronous appends. */
  PendingAppends pending() {
    return writer.pending();
  }

  /** Ends the appends, and syncs those that are pending, before the store closes the log. */
  void prepareClose() throws IOException {
    try {
      if (!log.isClosed()) {
        writer.close();
        offsets.flush();
        trimmer.trimSealed(); // A short program would never reach the periodic retention.
      }
    } catch (LogClosedException failedMeanwhile) {
      // Closing the store reports it.
    }
  }

  /** Whether a reader waits for a record, or an append for its fsync. */
  boolean hasWaiter() {
    return waiter.hasWaiter();
  }
}
