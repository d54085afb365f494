package io.tidelog.storage.log;

import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a log asks and reports about its lost offsets: those that it should have, and that are
 * corrupt or missing. The package {@code heal} implements it. For a log without losses, a read
 * passes through unchanged and nothing waits. Thread-safe.
 */
@NullMarked
public interface Healing {
  /**
   * Reads up to the next lost range. Returns null if the view is outdated.
   *
   * @throws io.tidelog.storage.scan.LostOffsetsException the read begins in such a range
   */
  @Nullable LogSlice read(LogReader reader, LogView view, LogReader.Request request)
      throws IOException;

  /** The last lost range, cut off at an offset; null if there is none below it. */
  @Nullable OffsetRange lastLostBelow(long offset);

  /**
   * Whether the log replaces a lost log, and serves no client until a stored copy shows where the
   * lost log ended.
   */
  boolean awaitsEnd();

  /** Whether idempotent producers must wait, because a lost range may have their last batches. */
  boolean holdsProducers();

  /** Whether offsets are missing, or a source may still supply corrupt ones. */
  boolean awaitsRestore();

  /** Whether an offset is lost, and a source may still supply it. */
  boolean awaitsRestoreOf(long offset);

  /** How often lost offsets were restored or given up. */
  long restores();

  /** Batches were restored or truncated. */
  void changed();

  /** A read has found no file for a segment. This does not wait for the log's locks. */
  void fileIsMissing();

  /** The log start offset has advanced. */
  void deletedBelow(long start);
}
