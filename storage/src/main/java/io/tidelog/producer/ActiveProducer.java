package io.tidelog.producer;

import java.util.OptionalLong;

/**
 * A snapshot of a producer's state in one partition.
 *
 * @param producerId the producer
 * @param epoch the epoch of its last batch or marker
 * @param lastSequence sequence number of its last record in that epoch, -1 if there is none
 * @param lastTimestampMs the timestamp of its last batch or marker
 * @param coordinatorEpoch the coordinator epoch of its last marker, -1 if there was none
 * @param transactionStart where its open transaction begins
 * @param mayHaveEnded whether offsets are missing since then, which may include its marker
 */
public record ActiveProducer(
    long producerId,
    short epoch,
    int lastSequence,
    long lastTimestampMs,
    int coordinatorEpoch,
    OptionalLong transactionStart,
    boolean mayHaveEnded) {

  /**
   * Whether a batch in this epoch commits the open transaction: its marker may be lost, nothing
   * records an abort, and a producer gets a new epoch only after its transaction has ended. The log
   * also requires missing offsets after the transaction's last batch.
   */
  public boolean isCommittedByEpoch(short newEpoch) {
    return isCommittedByEpoch(mayHaveEnded, epoch, newEpoch);
  }

  static boolean isCommittedByEpoch(boolean mayHaveEnded, short epoch, short newEpoch) {
    return mayHaveEnded && newEpoch > epoch;
  }

  static ActiveProducer of(ProducerState state, boolean mayHaveEnded) {
    return new ActiveProducer(
        state.producerId(),
        state.epoch(),
        state.lastSequence(),
        state.lastTimestampMs(),
        state.coordinatorEpoch(),
        state.transactionStart(),
        mayHaveEnded);
  }
}
