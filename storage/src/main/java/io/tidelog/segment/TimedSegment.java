package io.tidelog.segment;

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

  /** When its log was last written, ms. */
  long modifiedMs() throws IOException;
}
