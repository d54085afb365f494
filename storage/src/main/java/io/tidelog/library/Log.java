package io.tidelog.library;

import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.PartitionLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * An append-only sequence of records, each at its own offset. Thread-safe. After its directory is
 * closed, appends and reads throw {@link IllegalStateException}. So does every write, and every use
 * of cursors, in a {@linkplain LogDirectory#openReadOnly(java.nio.file.Path) read-only} directory.
 */
public final class Log {
  /** The largest encoded size of the records of one append: 64 MiB. */
  public static final int MAX_APPEND_BYTES = 64 << 20;

  /** The most asynchronous appends of one log that wait for their sync. */
  public static final int MAX_PENDING_APPENDS = 100_000;

  private final Source source;

  /** Throws if the directory is read-only. */
  private final Supplier<WritableLog> writable;

  Log(Source source, Supplier<WritableLog> writable) {
    this.source = source;
    this.writable = writable;
  }

  /** The name, which is the topic's name for a broker. */
  public String name() {
    return source.name().topic();
  }

  /** The partition: 0 for a log that the library created. */
  public int partition() {
    return source.name().partition();
  }

  /** The lowest offset that can be read. */
  public long startOffset() {
    return source.startOffset();
  }

  /** The offset after the last record that can be read. */
  public long endOffset() {
    return endOffset(source);
  }

  static long endOffset(Source source) {
    try {
      return source.endOffset();
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  /** The size of the segments, which a size cap limits. It includes deleted records among them. */
  public long sizeBytes() {
    return source.sizeBytes();
  }

  /**
   * The stored options.
   *
   * @throws IOException if their file is corrupt. The log then keeps every record.
   */
  public LogOptions options() throws IOException {
    return new LogOptions(
        source instanceof FileSource files ? files.options() : writable().options());
  }

  /** Appends a record with a key and a value in UTF-8, which may be null. Returns its offset. */
  public long append(String key, String value) throws IOException {
    return append(NewRecord.of(key, value));
  }

  /** Appends a record. The key and the value may be null. Returns its offset. */
  public long append(byte[] key, byte[] value) throws IOException {
    return append(NewRecord.of(key, value));
  }

  /** Like {@link #appendAll} with one record. */
  public long append(NewRecord record) throws IOException {
    return appendAll(List.of(record));
  }

  /**
   * Appends records at consecutive offsets. A crash keeps all or none of them. When this returns,
   * readers see them, and they are as durable as the log's options or its directory require.
   *
   * @return the offset of the first record
   * @throws IllegalArgumentException if there is no record, the records exceed {@link
   *     #MAX_APPEND_BYTES} or the log's size cap, a timestamp is more than an hour ahead, or a
   *     compacted log gets no key; nothing was written
   * @throws LogFullException if the log or its disk is full; nothing was written
   * @throws IOException if the disk fails, or the thread is interrupted while it waits for the
   *     fsync. The records may then be in the log, unless the interrupt came before the call.
   */
  public long appendAll(List<NewRecord> records) throws IOException {
    return writable().writer().append(records, OptionalLong.empty());
  }

  /**
   * Like {@link #appendAll}, but only if the first record gets this offset. So nothing was appended
   * since the caller read the log up to there.
   *
   * @throws OffsetConflictException if the log ends elsewhere; nothing was written
   */
  public long appendAt(long offset, List<NewRecord> records) throws IOException {
    checkOffset(offset, Long.MAX_VALUE);
    return writable().writer().append(records, OptionalLong.of(offset));
  }

  /** Like {@link #appendAllAsync} with one record. */
  public CompletableFuture<Long> appendAsync(NewRecord record) throws IOException {
    return writable().writer().appendAsync(List.of(record));
  }

  /**
   * Like {@link #appendAll}, but does not wait for the fsync, so the appends of one thread share
   * them. The records are written when this returns, in the order of the calls. It throws at once
   * if they are rejected, and waits if {@link #MAX_PENDING_APPENDS} are pending.
   *
   * @return completes with the first offset when the records are durable. One thread completes the
   *     futures of a log in order, so a callback must not wait for a later one.
   */
  public CompletableFuture<Long> appendAllAsync(List<NewRecord> records) throws IOException {
    return writable().writer().appendAsync(records);
  }

  /**
   * Reads the record at an offset, which takes one batch. Empty if it is deleted, compacted, part
   * of a transaction that has not committed, or beyond the end.
   *
   * @throws IllegalArgumentException if the offset is negative
   */
  public Optional<LogRecord> read(long offset) throws IOException {
    RecordReader reader = readRange(offset, offset == Long.MAX_VALUE ? offset : offset + 1);
    return reader.fill() ? Optional.of(reader.remove()) : Optional.empty();
  }

  /**
   * Returns a reader that begins at an offset, or at {@link #startOffset} if that is higher.
   *
   * @throws IllegalArgumentException if the offset is negative or beyond the end of the log
   */
  public RecordReader readFrom(long offset) {
    return readFrom(offset, RecordReader.Missed.IGNORED);
  }

  RecordReader readFrom(long offset, RecordReader.Missed missed) {
    checkOffset(offset, source.logEndOffset());
    return new RecordReader(source, offset, Long.MAX_VALUE, missed);
  }

  /**
   * Returns a reader of the records from one offset up to another, which it excludes. Both may be
   * beyond the end.
   *
   * @throws IllegalArgumentException if {@code from} is negative or above {@code to}
   */
  public RecordReader readRange(long from, long to) {
    checkOffset(from, from < 0 ? Long.MAX_VALUE : to);
    return new RecordReader(source, from, to, RecordReader.Missed.IGNORED);
  }

  /**
   * Returns a reader that begins at the first record whose timestamp is at or after a time, or at
   * {@link #endOffset} if there is none.
   */
  public RecordReader readFrom(Instant time) throws IOException {
    return readFrom(source.offsetAt(epochMs(time)));
  }

  /** Saturates, so that Instant.MIN and Instant.MAX work. */
  private static long epochMs(Instant time) {
    if (time.isBefore(Instant.EPOCH)) {
      return 0;
    }
    return time.isAfter(Instant.ofEpochMilli(Long.MAX_VALUE))
        ? Long.MAX_VALUE
        : time.toEpochMilli();
  }

  /**
   * Opens the cursor with this name at its last commit, or durably creates it at {@link
   * #startOffset}. Keep the object: each call returns a new one, with a position of its own.
   *
   * @param name 1 to 200 bytes of UTF-8, without control characters
   * @throws IOException if the log has 1,000 cursors, or their file is corrupt
   */
  public Cursor cursor(String name) throws IOException {
    return writable().cursor(name);
  }

  /**
   * All cursors by name.
   *
   * @throws IOException if their file is corrupt
   */
  public List<Cursor> cursors() throws IOException {
    return writable().cursors();
  }

  /** Durably deletes a cursor, and returns whether it existed. */
  public boolean deleteCursor(String name) throws IOException {
    return writable().deleteCursor(name);
  }

  /** Makes all records and commits so far durable. A log that syncs each append needs no flush. */
  public void flush() throws IOException {
    writable().flush();
  }

  /**
   * Durably deletes the records below an offset. Disk space is freed in whole segments, and a
   * segment of 4 MiB or more ends when deletion reaches it.
   *
   * @throws IllegalArgumentException if the offset is negative or beyond {@link #endOffset}
   */
  public void deleteBefore(long offset) throws IOException {
    checkOffset(offset, endOffset());
    writable().deleteBefore(offset);
  }

  /**
   * Compacts all records so far, and returns when that is done. Appends and reads continue. Without
   * this call, a log is compacted when half of its sealed bytes are new.
   *
   * @throws IllegalStateException unless the log is {@linkplain LogOptions#compacted compacted}
   */
  public void compact() throws IOException, InterruptedException {
    writable().compact();
  }

  WritableLog writable() {
    return writable.get();
  }

  private void checkOffset(long offset, long end) {
    if (offset < 0 || offset > end) {
      throw new IllegalArgumentException(
          "Invalid offset %d for %s: expected 0 to %d.".formatted(offset, this, end));
    }
  }

  /** Throws the {@link #failure} of a closed log. */
  static void requireOpen(PartitionLog log) throws IOException {
    try {
      log.requireOpen();
    } catch (LogClosedException e) {
      throw failure(e);
    }
  }

  /** The disk failure that closed a log. Throws IllegalStateException if the user closed it. */
  static IOException failure(LogClosedException closed) {
    if (closed.getCause() == null) {
      throw new IllegalStateException(closed.getMessage(), closed);
    }
    return new IOException(closed.getMessage(), closed.getCause());
  }

  @Override
  public String toString() {
    return source.name().toString();
  }
}
