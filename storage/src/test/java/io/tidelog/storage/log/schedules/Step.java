package io.tidelog.storage.log.schedules;

/** What a thread does to a {@link SharedLog}. */
public enum Step {
  APPEND,
  /** Reads the first segment, which retention and compaction remove. */
  READ_OLDEST,
  /** Reads the segment that is active at first, with the batches that are not committed. */
  READ_NEWEST,
  /** The same, but sends the slice to a channel, as a fetch does. */
  SEND_NEWEST,
  ROLL,
  FLUSH,
  /** Removes the last two batches, of which one is synced. */
  TRUNCATE,
  /** Truncates inside the first segment, which becomes the active one. */
  TRUNCATE_SEGMENTS,
  /** Deletes the first segment, as retention does. */
  DELETE_OLDEST,
  /** Replaces the first two segments with one that lacks offset 0. */
  COMPACT,
  CLOSE
}
