package io.tidelog.storage.tools.verify;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Checks the keys and values of a topic with a known format, such as an internal topic. Used by one
 * thread.
 */
@FunctionalInterface
public interface RecordCheck {

  /**
   * Returns what is wrong with a record, as a sentence fragment; empty if it is valid.
   *
   * @param key may be null; a view that is valid only during the call
   * @param value may be null; a view that is valid only during the call
   */
  Optional<String> problem(ByteBuffer key, ByteBuffer value);

  /** Creates the checks for the topics that it knows. Used by many threads. */
  @FunctionalInterface
  interface Source {
    /** Knows no topic. */
    Source NONE = topic -> Optional.empty();

    /** A new check for one thread; empty for a topic whose records can hold anything. */
    Optional<RecordCheck> of(String topic);
  }
}
