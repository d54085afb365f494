package io.tidelog.storage.config;

/** Which time retention.ms counts from. */
public enum RetentionClock {
  /** The largest record timestamp in a segment, as in Kafka. A future timestamp delays deletion. */
  RECORD,
  /** The time of a segment's last append. */
  APPEND
}
