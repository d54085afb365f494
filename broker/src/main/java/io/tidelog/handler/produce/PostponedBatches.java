package io.tidelog.handler.produce;

import io.tidelog.record.RecordBatch;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;

/**
 * Remembers the latest idempotent batches that were rejected because a partition was not ready. The
 * partition may be ready for the producer's next batch in flight. That batch gets a retriable error
 * too, once:
 *
 * <ul>
 *   <li>A log that does not know the producer would store it, and then reject the earlier batch
 *       until it expires.
 *   <li>Any other log finds it out of order, which can be fatal for librdkafka before 2.3.
 * </ul>
 *
 * <p>Demanding sequence 0 in an empty log would instead stop a running producer of librdkafka after
 * a lost tail or a recreated topic. For the connections of one event loop. Thread-safe.
 */
final class PostponedBatches {
  private static final int MAX_REMEMBERED = 4096;

  /** The topic is only a hash, because a wrong match costs only a retry. */
  private record Place(long producerId, short epoch, int topic, int partition, int sequence) {}

  /** The error of each rejected batch, by the place of its successor. */
  private final Map<Place, Errors> errors = new LinkedHashMap<>();

  /** Call it at once, because the next batch may reach the log before this one's response. */
  synchronized void rejected(PartitionAppend append) {
    remember(append, Errors.NOT_LEADER_OR_FOLLOWER);
  }

  synchronized boolean followsRejected(PartitionAppend append) {
    return errors.containsKey(placeOf(append));
  }

  /** Call it with the final error of each rejected batch, in the order of its connection. */
  synchronized void respond(PartitionAppend append) {
    PartitionProduceResponse response = append.response();
    Errors error = Errors.forCode(response.errorCode());
    Errors earlier = errors.remove(placeOf(append));
    if (earlier != null && error == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER) {
      error = earlier;
      response.setErrorCode(error.code()).setErrorMessage(null);
    }
    if (error.exception() instanceof RetriableException && error != Errors.CORRUPT_MESSAGE) {
      remember(append, error);
    } else {
      errors.remove(placeAfter(append));
    }
  }

  private void remember(PartitionAppend append, Errors error) {
    errors.put(placeAfter(append), error);
    if (errors.size() > MAX_REMEMBERED) {
      errors.remove(errors.keySet().iterator().next());
    }
  }

  private static Place placeOf(PartitionAppend append) {
    return place(append, append.batch().header().baseSequence());
  }

  private static Place placeAfter(PartitionAppend append) {
    return place(append, (append.batch().header().lastSequence() + 1) & Integer.MAX_VALUE);
  }

  private static Place place(PartitionAppend append, int sequence) {
    RecordBatch batch = append.batch().header();
    return new Place(
        batch.producerId(),
        batch.producerEpoch(),
        append.topicHash(),
        append.response().index(),
        sequence);
  }
}
