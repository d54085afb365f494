package io.tidelog.storage.segment;

import java.io.IOException;

/**
 * The properties of a segment that retention and compaction use. The segment may be live, or just
 * files that no log has open.
 */
public interface TimedSegment {

  long baseOffset();

  /** The size of its {@code .log}. */
  int sizeBytes();

  /** Largest timestamp of its first batch, ms; negative if it has none. */
  long firstTimestamp() throws IOException;

  /** Largest timestamp of its records, ms; negative if it has none. */
  long maxTimestamp() throws IOException;

  /** Like {@link #maxTimestamp}, but never scans. It is too low if the time index is truncated. */
  default long indexedMaxTimestamp() throws IOException {
    return maxTimestamp();
  }

  /** When its log was last written, ms. */
  long modifiedMs() throws IOException;

  /** The largest timestamp or, if its records have none, the time of its last write. */
  default long newestMs() throws IOException {
    long timestamp = maxTimestamp();
    return timestamp >= 0 ? timestamp : modifiedMs();
  }
}
