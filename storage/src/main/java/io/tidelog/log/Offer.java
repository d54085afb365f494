package io.tidelog.log;

import io.tidelog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A client's batch for {@link PartitionLog#appendAll}, and afterwards what has become of it. For
 * one thread at a time.
 */
public final class Offer {
  private final ByteBuffer produced;
  private final int leaderEpoch;
  private RecordBatch batch;
  private Appended appended;
  private Throwable refusal;

  /**
   * @param produced one batch, from position to limit; it is numbered in place
   */
  public Offer(ByteBuffer produced, int leaderEpoch) {
    this.produced = produced;
    this.leaderEpoch = leaderEpoch;
  }

  /** How many bytes are offered. */
  public int sizeBytes() {
    return produced.remaining();
  }

  /**
   * What {@link PartitionLog#append} would have returned, or thrown.
   *
   * @throws IllegalStateException if no log has had it yet
   */
  public Appended outcome() throws IOException {
    if (refusal instanceof IOException failed) {
      throw failed;
    }
    if (refusal instanceof RuntimeException refused) {
      throw refused;
    }
    if (refusal instanceof Error error) {
      throw error;
    }
    if (appended == null) {
      throw new IllegalStateException("the batch was neither appended nor refused");
    }
    return appended;
  }

  ByteBuffer produced() {
    return produced;
  }

  int leaderEpoch() {
    return leaderEpoch;
  }

  /** What is to be written, once it was found {@link #valid}. */
  RecordBatch batch() {
    return batch;
  }

  void valid(RecordBatch validated) {
    batch = validated;
  }

  /** Whether what is to be written lies elsewhere than what was offered. */
  @SuppressWarnings("ReferenceEquality") // the place is meant, not the contents
  boolean isPackedAnew() {
    return batch.buffer() != produced;
  }

  void accept(Appended where) {
    appended = where;
  }

  /**
   * @param cause an {@link IOException} or an unchecked one
   */
  void refuse(Throwable cause) {
    appended = null;
    refusal = cause;
  }

  /** Whether it is in the log, from now or from before. */
  boolean isAccepted() {
    return appended != null;
  }

  /** Whether it is new in the log. */
  boolean isWritten() {
    return appended != null && !appended.duplicate();
  }
}
