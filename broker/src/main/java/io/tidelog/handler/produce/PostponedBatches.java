package io.tidelog.handler.produce;

import io.tidelog.record.RecordBatch;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;

/**
 * Remembers the latest idempotent batches that were rejected because a partition was not ready. If
 * the partition becomes ready before the producer's next batch in flight, that batch is out of
 * order, which can be fatal for librdkafka before 2.3. So that batch gets the retriable error of
 * its predecessor instead, once. For one event loop.
 */
final class PostponedBatches {
  private static final int MAX_REMEMBERED = 1024;

  /** The topic is left out, because a wrong match costs only a retry. */
  private record Next(long producerId, short epoch, int partition, int sequence) {}

  private final Map<Next, Errors> errors = new LinkedHashMap<>();

  /** Call it for each rejected batch, in the order of its connection. */
  void rejected(RecordBatch batch, PartitionProduceResponse response) {
    Errors error = Errors.forCode(response.errorCode());
    if (error == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER) {
      error = errors.remove(keyOf(batch, response, batch.baseSequence()));
      if (error != null) {
        response.setErrorCode(error.code()).setErrorMessage(null);
      }
    }
    if (error == Errors.NOT_ENOUGH_REPLICAS || error == Errors.NOT_LEADER_OR_FOLLOWER) {
      errors.put(keyOf(batch, response, (batch.lastSequence() + 1) & Integer.MAX_VALUE), error);
      if (errors.size() > MAX_REMEMBERED) {
        errors.remove(errors.keySet().iterator().next());
      }
    }
  }

  private static Next keyOf(RecordBatch batch, PartitionProduceResponse response, int sequence) {
    return new Next(batch.producerId(), batch.producerEpoch(), response.index(), sequence);
  }
}
