package io.tidelog.library;

import io.tidelog.storage.log.LogClosedException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A named position in a log that survives a restart. After a crash it continues at its last commit,
 * so a record may be returned twice, but is never skipped.
 *
 * <pre>{@code
 * Cursor uplink = outbox.cursor("uplink");
 * send(uplink.poll(500, Duration.ofSeconds(1)));
 * uplink.commit();
 * }</pre>
 *
 * <p>Each object has its own position, which starts at the last commit. It is for one thread at a
 * time, except for {@link #name}, {@link #committed}, {@link #lag} and {@link #missed}.
 *
 * <p>With a shared position, a restarted worker would skip what its predecessor had polled. Missed
 * offsets are a count and no exception, which would stop a program that has asked for old records
 * to be dropped, again after each restart.
 */
public final class Cursor {
  private static final int MAX_POLL_BYTES = 4 << 20;

  private final CursorState state;
  private final Log log;
  private final Cursors cursors;
  private final Trimmer trimmer;
  private final Shared shared;
  private RecordReader reader;

  Cursor(CursorState state, Log log, Cursors cursors, Trimmer trimmer, Shared shared) {
    this.state = state;
    this.log = log;
    this.cursors = cursors;
    this.trimmer = trimmer;
    this.shared = shared;
    this.reader = log.readFrom(state.committed, this::miss);
  }

  public String name() {
    return state.name;
  }

  /**
   * Returns the next records, and waits only if there is none. It stops after 4 MiB of them.
   *
   * @return an empty list if no record is appended in time
   * @throws IOException if the next record cannot be read; see {@link #skipCorrupt}
   * @throws IllegalStateException if the cursor was deleted, or the directory is closed
   */
  public List<LogRecord> poll(int maxRecords, Duration timeout)
      throws IOException, InterruptedException {
    if (maxRecords < 1) {
      throw new IllegalArgumentException(
          "Invalid number of records " + maxRecords + ": expected 1 or more.");
    }
    cursors.requireExists(state);
    List<LogRecord> records = new ArrayList<>();
    reader.poll(timeout).ifPresent(records::add);
    if (!records.isEmpty()) {
      addAvailable(records, maxRecords);
    }
    return records;
  }

  private void addAvailable(List<LogRecord> records, int maxRecords) {
    long bytes = records.get(0).heapBytes();
    try {
      while (records.size() < maxRecords && bytes < MAX_POLL_BYTES && reader.fill()) {
        LogRecord record = reader.remove();
        records.add(record);
        bytes += record.heapBytes();
      }
    } catch (IOException thrownByTheNextPoll) {
      // The position is past these records, so the caller must get them.
    }
  }

  private void miss(long from, long to) {
    long count = state.miss(from, to);
    if (count > 0) {
      shared.warn(
          "Cursor %s of %s has missed %d offsets, which were deleted or lost before it read them."
              .formatted(name(), log, count));
    }
  }

  /**
   * How many offsets were deleted or lost before this cursor reached them, since the directory was
   * opened. A poll that passes such offsets also logs a warning. Compaction alone adds nothing, but
   * in a compacted log the number can include offsets that had no record any more.
   */
  public long missed() {
    return state.missed();
  }

  /** Like {@link RecordReader#skipCorrupt}. */
  public long skipCorrupt() throws IOException {
    return reader.skipCorrupt();
  }

  /** The offset after the last record that was returned. */
  public long position() {
    return reader.position();
  }

  /** Stores the {@link #position}. It costs one sync at most, and needs no free space. */
  public void commit() throws IOException {
    commit(position());
  }

  /**
   * Stores the offset at which to continue after a restart, for a caller that has not finished all
   * returned records. The position stays.
   *
   * @param offset that of the first unfinished record
   * @throws IllegalArgumentException if it is negative or beyond the {@link #position}
   * @throws IllegalStateException if the cursor was deleted, or the directory is closed
   */
  public void commit(long offset) throws IOException {
    if (offset < 0 || offset > position()) {
      throw new IllegalArgumentException(
          "Invalid offset %d for cursor %s: expected 0 to %d."
              .formatted(offset, name(), position()));
    }
    try {
      cursors.commit(state, offset);
    } catch (LogClosedException e) {
      throw Log.failure(e);
    }
    trimmer.cursorsMoved();
  }

  /** The offset of the last commit. */
  public long committed() {
    return state.committed;
  }

  /**
   * Moves the position back to the last commit, so that the next poll repeats what came after it.
   */
  public void rewind() {
    seek(committed());
  }

  /**
   * Moves the position without a commit.
   *
   * @throws IllegalArgumentException if the offset is negative or beyond the end of the log
   */
  public void seek(long offset) {
    reader = log.readFrom(offset, this::miss);
  }

  /** The number of offsets that the log has from the last commit on. */
  public long lag() {
    return Math.max(0, log.endOffset() - Math.max(committed(), log.startOffset()));
  }

  /** The name, committed offset and lag, for people to read. */
  @Override
  public String toString() {
    return "%s at %d, lag %d".formatted(name(), committed(), lag());
  }
}
