package io.tidelog.storage.append;

import io.tidelog.disk.WouldBlockException;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.producer.TransactionGuard;
import io.tidelog.storage.producer.WrittenBatch;
import io.tidelog.storage.txn.LogProducers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/** A batch for {@code PartitionLog.appendAll}, and afterwards its outcome. Not thread-safe. */
public final class Offer {
  private final ByteBuffer produced;
  private final EndTransactionMarker marker;
  private int leaderEpoch;
  private final AppendSource source;
  private final TransactionGuard guard;
  private RecordBatch batch;
  private Appended appended;
  private Throwable rejection;
  private WorkBudget budget;
  private DecompressionLimit decompressionLimit;
  private boolean isOverBudget;
  private boolean isAwaited = true;
  private String client;
  private RecordRule rule;
  private Pipeline pipeline = Pipeline.NONE;

  /**
   * @param produced one batch of a client, from position to limit; offsets are assigned in place
   */
  public Offer(ByteBuffer produced, int leaderEpoch) {
    this(produced, leaderEpoch, TransactionGuard.NONE);
  }

  /**
   * An offer for the first batch of a transaction in this partition.
   *
   * @param guard from {@code LogTransactions.guardTransaction}
   */
  public Offer(ByteBuffer produced, int leaderEpoch, TransactionGuard guard) {
    this(produced, leaderEpoch, AppendSource.CLIENT, guard);
  }

  public Offer(ByteBuffer produced, int leaderEpoch, AppendSource source, TransactionGuard guard) {
    this.produced = produced;
    this.marker = null;
    this.leaderEpoch = leaderEpoch;
    this.source = source;
    this.guard = guard;
  }

  /** An offer that is pending without a validation. */
  public Offer(RecordBatch valid, int leaderEpoch) {
    this(valid.buffer(), leaderEpoch);
    this.batch = valid;
  }

  public Offer(EndTransactionMarker marker, int leaderEpoch) {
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
   * Defers the offer if its validation does not fit in the budget; null allows any amount of work.
   */
  public void setBudget(WorkBudget budget) {
    this.budget = budget;
  }

  /** Whether the producer waits for an acknowledgement. If not, the batch's flush may wait. */
  public void setAwaited(boolean isAwaited) {
    this.isAwaited = isAwaited;
  }

  public boolean isAwaited() {
    return isAwaited;
  }

  /** Names the client that the state of the batch's producer is charged to. */
  public void setClient(String client) {
    this.client = client;
  }

  /** Null if it is not known. */
  public String client() {
    return client;
  }

  /** Rejects the offer if a record breaks the rule; null for none. */
  public void setRule(RecordRule rule) {
    this.rule = rule;
  }

  /** For an idempotent batch whose producer may have others in flight. */
  public void setPipeline(Pipeline pipeline) {
    this.pipeline = pipeline;
  }

  /**
   * Whether the batch would be stored before an earlier one. Sequence numbers prevent that only for
   * a producer that the log knows.
   */
  public boolean wouldOvertake(LogProducers producers) {
    return batch.baseSequence() > 0
        && producers.states().stateOf(batch.producerId()).epoch() == RecordBatch.NO_PRODUCER_EPOCH
        && pipeline.followsRejected();
  }

  /** Rejects the offer if it exceeds the limit. */
  public void setDecompressionLimit(DecompressionLimit limit) {
    this.decompressionLimit = limit;
  }

  /**
   * Whether the log has left it for a later call, because it or an earlier offer could take long.
   */
  public boolean isDeferred() {
    return rejection instanceof WouldBlockException;
  }

  /** Whether its own budget deferred it. */
  public boolean isOverBudget() {
    return isOverBudget;
  }

  /**
   * Returns or throws what {@code PartitionLog.append} would have.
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

  /** Makes the offer pending, rejects it, or defers it. */
  public void validate(Validation validation, LogSettings settings, long nowMs) {
    // Validation stamps the buffer, after which the batch would no longer pass as a client's.
    // A rebuilt batch is validated again, because its validator has been reused.
    boolean isValidated = isDeferred() && batch != null && !isRebuilt();
    appended = null;
    rejection = null;
    isOverBudget = false;
    if (isValidated) {
      return;
    }
    batch = null;
    try {
      batch =
          marker == null
              ? validation.validate(
                  produced, source, settings, nowMs, budget, decompressionLimit, rule)
              : validation.batchOf(marker, settings, nowMs);
    } catch (RuntimeException | LinkageError | OutOfMemoryError e) {
      reject(e); // A codec that cannot load or decompress fails only this batch.
      isOverBudget = isDeferred();
    }
  }

  /**
   * If an offer in the range is deferred, defers all later ones, so that none overtakes it.
   *
   * @return whether one is deferred
   */
  public static boolean deferBehind(Offer[] offers, int from, int to) {
    for (int first = from; first < to; first++) {
      if (offers[first].isDeferred()) {
        for (int later = first + 1; later < offers.length; later++) {
          if (offers[later].isPending()) {
            offers[later].reject(offers[first].rejection);
          }
        }
        return true;
      }
    }
    return false;
  }

  /**
   * Checks epoch, sequence and transaction. Changes nothing.
   *
   * @return the batch's position in the log if it is a duplicate
   */
  public Optional<WrittenBatch> checkAgainst(LogProducers producers) {
    if (marker == null) {
      return producers.check(batch, source, guard, client);
    }
    producers.states().check(marker);
    return Optional.empty();
  }

  public void assignOffsets(long baseOffset) {
    batch.stampBaseOffset(baseOffset);
    batch.stampLeaderEpoch(leaderEpoch);
  }

  public int leaderEpoch() {
    return leaderEpoch;
  }

  public void setLeaderEpoch(int leaderEpoch) {
    this.leaderEpoch = leaderEpoch;
  }

  /** The validated batch. */
  public RecordBatch batch() {
    return batch;
  }

  public boolean isFromClient() {
    return source == AppendSource.CLIENT;
  }

  /** Whether validation rebuilt the batch, for example to recompress it. */
  public boolean isInValidatorBuffer() {
    return isPending() && isRebuilt();
  }

  @SuppressWarnings("ReferenceEquality") // compares buffers, not their contents
  private boolean isRebuilt() {
    return batch.buffer() != produced;
  }

  public void accept(Appended where) {
    appended = where;
  }

  /**
   * @param cause an {@link IOException} or an unchecked exception
   */
  public void reject(Throwable cause) {
    appended = null;
    rejection = cause;
    if (batch != null && !isDeferred()) {
      pipeline.rejected();
    }
  }

  /** Whether it has no outcome yet. */
  public boolean isPending() {
    return appended == null && rejection == null;
  }

  /** Whether it is in the log, possibly as a duplicate. */
  public boolean isAccepted() {
    return appended != null;
  }

  /** Whether it is new in the log. */
  public boolean isWritten() {
    return appended != null && !appended.duplicate();
  }
}
