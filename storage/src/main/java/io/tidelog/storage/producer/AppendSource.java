package io.tidelog.storage.producer;

/** The source of an append, which determines how its batch is validated. */
public enum AppendSource {
  /** A producer: exactly one batch, all rules apply, and no control records. */
  CLIENT,
  /**
   * A coordinator of this broker: exactly one batch, which may hold control records. The topic's
   * time and size limits do not apply.
   */
  COORDINATOR
}
