package io.tidelog.storage.producer;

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
 * @param mayHaveEnded whether that transaction is in doubt, because its marker may be lost
 */
public record ActiveProducer(
    long producerId,
    short epoch,
    int lastSequence,
    long lastTimestampMs,
    int coordinatorEpoch,
    OptionalLong transactionStart,
    boolean mayHaveEnded) {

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
