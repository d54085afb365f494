package io.tidelog.coordinator.txn;

import io.tidelog.record.RecordBatch;
import org.apache.kafka.common.protocol.Errors;

/**
 * The producer id and epoch for a response, or an error.
 *
 * @param error NONE on success
 * @param producerId -1 if the response has none
 * @param producerEpoch -1 if the response has none
 */
public record ProducerGrant(Errors error, long producerId, short producerEpoch) {
  /** A result without an id and epoch. */
  static ProducerGrant of(Errors error) {
    return new ProducerGrant(error, RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH);
  }

  static ProducerGrant of(long producerId, short producerEpoch) {
    return new ProducerGrant(Errors.NONE, producerId, producerEpoch);
  }
}
