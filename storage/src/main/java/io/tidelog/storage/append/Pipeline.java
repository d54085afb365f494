package io.tidelog.storage.append;

/**
 * The place of one batch among those that its producer has in flight. Both methods may run under
 * the log's lock, and must not wait.
 */
public interface Pipeline {
  /** For a writer that waits for each outcome. */
  Pipeline NONE = new Pipeline() {};

  /** The log has rejected this valid batch. */
  default void rejected() {}

  /**
   * Whether the producer's previous batch was rejected, so that the producer will send it again.
   */
  default boolean followsRejected() {
    return false;
  }
}
