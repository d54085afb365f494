package io.tidelog.library;

import io.tidelog.disk.DiskFullException;
import io.tidelog.disk.GuardedBy;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.append.Appended;
import io.tidelog.storage.checkpoint.StoredOptions;
import io.tidelog.storage.checkpoint.StoredOptions.Option;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.NoRoomException;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The appends of one log, and the options that they go by. One lock covers an append's checks and
 * its write, but not its sync. Thread-safe.
 */
final class LogWriter {
  private final PartitionLog log;
  private final Shared shared;
  private final OffsetWaiter waiter;
  private final Trimmer trimmer;
  private final PendingAppends pending;
  private final ReentrantLock lock = new ReentrantLock();

  /** Changed under the lock. */
  private volatile Policy policy;

  @GuardedBy("lock")
  private boolean isClosed;

  LogWriter(PartitionLog log, Shared shared, OffsetWaiter waiter, Trimmer trimmer, Policy policy) {
    this.log = log;
    this.shared = shared;
    this.waiter = waiter;
    this.trimmer = trimmer;
    this.pending = new PendingAppends(log, shared.completions());
    this.policy = policy;
  }

  /** Appends, and returns the first offset when the records are as durable as the log requires. */
  long append(List<NewRecord> records, OptionalLong expectedEnd) throws IOException {
    long end;
    Appended appended = null;
    lock.lock();
    try {
      if (policy.syncs() && Thread.currentThread().isInterrupted()) {
        throw interrupted("Nothing was written.");
      }
      end = log.view().end();
      if (expectedEnd.orElse(end) == end) {
        appended = write(records);
      }
    } finally {
      lock.unlock();
    }
    if (appended == null) {
      requireNoOpenTransaction();
      awaitCommit(end - 1, "Nothing was written."); // The caller will read what it has missed.
      throw new OffsetConflictException(name(), expectedEnd.getAsLong(), end);
    }
    if (appended.lastOffset() >= log.view().stable()) {
      log.syncs().flushAppend();
      awaitCommit(appended.lastOffset(), "The records are written but not durable.");
    }
    return appended.baseOffset();
  }

  private void awaitCommit(long offset, String ifInterrupted) throws IOException {
    try {
      while (!waiter.awaitBeyond(offset, Long.MAX_VALUE)) {
        // The wait ends with the fsync, or with an exception.
      }
    } catch (LogClosedException e) {
      throw Log.failure(e);
    } catch (InterruptedException e) {
      throw interrupted(ifInterrupted);
    }
  }

  private InterruptedIOException interrupted(String outcome) {
    Thread.currentThread().interrupt();
    return new InterruptedIOException("Interrupted before the fsync of " + name() + ". " + outcome);
  }

  /** Writes at once. The future completes when {@link #append} would have returned. */
  CompletableFuture<Long> appendAsync(List<NewRecord> records) throws IOException {
    try {
      pending.awaitPlace();
    } catch (InterruptedException e) {
      throw interrupted("Nothing was written.");
    }
    CompletableFuture<Long> done;
    lock.lock();
    try {
      Appended appended = write(records);
      if (!policy.syncs()) {
        return CompletableFuture.completedFuture(appended.baseOffset());
      }
      done = pending.add(appended);
    } finally {
      lock.unlock();
    }
    log.syncs().flushAppendSoon();
    return done;
  }

  @GuardedBy("lock")
  private Appended write(List<NewRecord> records) throws IOException {
    Log.requireOpen(log);
    if (isClosed) {
      throw new IllegalStateException(name() + " is closed");
    }
    try (Encoders.Encoder encoder = shared.encoders().borrow()) {
      RecordBatch batch = encode(encoder, records);
      requireNoOpenTransaction();
      makeSpace(batch.sizeBytes());
      shared.gate().pass();
      // The epoch must not exceed the broker's, and the library does not know that one.
      return log.appendOwn(batch, Math.max(0, log.latestEpoch()));
    } catch (LogClosedException e) {
      throw Log.failure(e);
    } catch (LogFullException atItsCap) {
      throw atItsCap;
    } catch (NoRoomException | DiskFullException full) {
      shared.freeSpace().run();
      throw new LogFullException(
          "Cannot append to %s: the disk of %s is full. Delete records or other files."
              .formatted(name(), log.directory().getParent()));
    }
  }

  private RecordBatch encode(Encoders.Encoder encoder, List<NewRecord> records) throws IOException {
    try {
      return encoder.encode(records, policy, shared.nowMs());
    } catch (IllegalArgumentException invalid) {
      throw new IllegalArgumentException(cannotAppend(invalid.getMessage()), invalid);
    } catch (LinkageError missing) {
      throw new IOException(cannotAppend(Encoders.missingCodec(missing)), missing);
    }
  }

  /** Only a broker can end a transaction, and no reader gets past an open one. */
  private void requireNoOpenTransaction() throws IOException {
    LogView view = log.view();
    if (view.stable() < view.highWatermark()) {
      throw new IOException(
          cannotAppend(
              "a Kafka producer left a transaction open at offset %d. Run tidelog serve until the transaction ends or times out"
                  .formatted(view.stable())));
    }
  }

  /** Retention normally runs in the background, a segment before the log reaches its cap. */
  private void makeSpace(int batchBytes) throws IOException {
    long capBytes = policy.capBytes();
    long freeBytes = capBytes - log.sizeBytes();
    if (batchBytes > capBytes) {
      throw new IllegalArgumentException(
          cannotAppend("%d bytes exceed its size cap of %d".formatted(batchBytes, capBytes)));
    }
    if (batchBytes > freeBytes) {
      trimmer.trimNow();
      if (policy.options().has(Option.REJECT_ABOVE_BYTES)
          && batchBytes > capBytes - log.sizeBytes()) {
        trimmer.compactSoon();
        throw new LogFullException(
            cannotAppend("it has reached its size cap of %d bytes".formatted(capBytes)));
      }
    } else if (freeBytes < policy.settings().segmentBytes()
        && policy.options().has(Option.DROP_ABOVE_BYTES)) {
      trimmer.trimSoon();
    }
  }

  private String cannotAppend(String reason) {
    return "Cannot append to " + name() + ": " + reason + ".";
  }

  private String name() {
    return log.topicPartition().toString();
  }

  Policy policy() {
    return policy;
  }

  /** Stores options and applies them, between two appends. */
  void apply(Policy next) throws IOException {
    lock.lock();
    try {
      commitAll(); // They were promised the old durability.
      if (next.settings().compacts() && !policy.settings().compacts()) {
        requireKeys();
        log.flush(); // Until now a roll did not wait for its sync.
      }
      StoredOptions options = next.options();
      options.write(shared.disk(), log.directory());
      policy = next;
      log.apply(next.settings());
      trimmer.setDeletesWhenRead(options.has(Option.DELETE_WHEN_READ));
    } finally {
      lock.unlock();
    }
  }

  /** Apache Kafka's compaction would delete a record that has no key. */
  private void requireKeys() throws IOException {
    RecordReader reader =
        new RecordReader(
            new EngineSource(log, waiter, shared.encoders()),
            0,
            Long.MAX_VALUE,
            RecordReader.Missed.IGNORED);
    while (reader.fill()) {
      LogRecord record = reader.remove();
      if (record.key() == null) {
        throw new IllegalArgumentException(
            "Cannot compact %s: the record at offset %d has no key. Delete it with deleteBefore first."
                .formatted(name(), record.offset()));
      }
    }
  }

  PendingAppends pending() {
    return pending;
  }

  /** Rejects all later appends, so that none is stored after it has failed. */
  void close() throws IOException {
    lock.lock();
    try {
      isClosed = true;
    } finally {
      lock.unlock();
    }
    commitAll();
  }

  /** Syncs the appends that wait for it, on the caller's thread. */
  void commitAll() throws IOException {
    try {
      if (log.view().highWatermark() < log.view().end()) {
        log.syncs().syncAndCommit();
      }
    } finally {
      log.notifyListeners();
    }
  }
}
