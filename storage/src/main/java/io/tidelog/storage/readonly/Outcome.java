package io.tidelog.storage.readonly;

import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.segment.AbortedTransaction;
import org.jspecify.annotations.NullMarked;

/** What the files show about the transaction of a batch. */
@NullMarked
public sealed interface Outcome {
  /** Whether a broker gives the batch to a {@code read_committed} consumer, once it is stable. */
  default boolean isServed() {
    return this instanceof Committed;
  }

  /** It has a commit marker, or a valid index shows that its lost marker was no abort. */
  record Committed() implements Outcome {}

  /** The transaction's first offset may be that of a later batch of it. */
  record Aborted(AbortedTransaction transaction) implements Outcome {}

  /** It has no marker yet. */
  record Open() implements Outcome {}

  /**
   * Its marker may be lost.
   *
   * @param lost the offsets that may have held the marker
   * @param isServed whether a broker takes it for committed. The range was durable, and its segment
   *     has no transaction index, like every segment without an abort.
   */
  record Unknown(DamagedStretch lost, boolean isServed) implements Outcome {}
}
