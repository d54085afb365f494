package io.tidelog.log;

import io.tidelog.producer.EndTransactionMarker;
import io.tidelog.producer.TransactionGuard;
import io.tidelog.producer.WrittenBatch;
import io.tidelog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/** A batch for {@link PartitionLog#appendAll}, and afterwards its outcome. Not thread-safe. */
public final class Offer {
  private final ByteBuffer produced;
  private final EndTransactionMarker marker;
  private final int leaderEpoch;
  private final AppendSource source;
  private final TransactionGuard guard;
  private RecordBatch batch;
  private Appended appended;
  private Throwable rejection;

  /**
   * @param produced one batch of a client, from position to limit; offsets are assigned in place
   */
  public Offer(ByteBuffer produced, int leaderEpoch) {
    this(produced, leaderEpoch, TransactionGuard.NONE);
  }

  /**
   * An offer for the first batch of a transaction in this partition.
   *
   * @param guard from {@link PartitionLog#guardTransaction}
   */
  public Offer(ByteBuffer produced, int leaderEpoch, TransactionGuard guard) {
    this(produced, leaderEpoch, AppendSource.CLIENT, guard);
  }

  Offer(ByteBuffer produced, int leaderEpoch, AppendSource source, TransactionGuard guard) {
    this.produced = produced;
    this.marker = null;
    this.leaderEpoch = leaderEpoch;
    this.source = source;
    this.guard = guard;
  }

  Offer(EndTransactionMarker marker, int leaderEpoch) {
    this.produced = null;
    this.marker = marker;
    this.leaderEpoch = leaderEpoch;
    this.source = AppendSource.COORDINATOR;
    this.guard = TransactionGuard.NONE;
  }

  /** The size of the offered batch. */
  public int sizeBytes() {
    return produced.remaining();
  }

  /**
   * Returns or throws what {@link PartitionLog#append} would have.
   *
   * @throws IllegalStateException if it was not passed to a log yet
   */
  public Appended outcome() throws IOException {
    if (rejection instanceof IOException failed) {
      throw failed;
    }
    if (rejection instanceof RuntimeException rejected) {
      throw rejected;
    }
    if (rejection instanceof Error error) {
      throw error;
    }
    if (appended == null) {
      throw new IllegalStateException("The batch was neither appended nor rejected");
    }
    return appended;
  }

  /** Makes the offer pending, or rejects it. */
  void validate(Validation validation, LogSettings settings, long nowMs) {
    appended = null;
    rejection = null;
    try {
      batch =
          marker == null
              ? validation.validate(produced, source, settings, nowMs)
              : validation.batchOf(marker, settings, nowMs);
    } catch (RuntimeException | LinkageError | OutOfMemoryError e) {
      reject(e); // A codec that cannot load or decompress fails only this batch.
    }
  }

  /**
   * Checks epoch, sequence and transaction. Changes nothing.
   *
   * @return the batch's position in the log if it is a duplicate
   */
  Optional<WrittenBatch> checkAgainst(LogProducers producers) {
    if (marker == null) {
      return producers.check(batch, source, guard);
    }
    producers.states().check(marker);
    return Optional.empty();
  }

  void assignOffsets(long baseOffset) {
    batch.stampBaseOffset(baseOffset);
    batch.stampLeaderEpoch(leaderEpoch);
  }

  /** The validated batch. */
  RecordBatch batch() {
    return batch;
  }

  boolean isFromClient() {
    return source == AppendSource.CLIENT;
  }

  /** Whether validation rebuilt the batch, for example to recompress it. */
  @SuppressWarnings("ReferenceEquality") // compares buffers, not their contents
  boolean isInValidatorBuffer() {
    return isPending() && batch.buffer() != produced;
  }

  void accept(Appended where) {
    appended = where;
  }

  /**
   * @param cause an {@link IOException} or an unchecked exception
   */
  void reject(Throwable cause) {
    appended = null;
    rejection = cause;
  }

  /** Whether it has no outcome yet. */
  boolean isPending() {
    return appended == null && rejection == null;
  }

  /** Whether it is in the log, possibly as a duplicate. */
  boolean isAccepted() {
    return appended != null;
  }

  /** Whether it is new in the log. */
  boolean isWritten() {
    return appended != null && !appended.duplicate();
  }
}
