package io.tidelog.coordinator;

import io.tidelog.storage.producer.ProducerStateException;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Maps failures of transactional operations to Kafka's error codes. */
public final class TransactionErrors {
  private static final Logger LOG = LoggerFactory.getLogger(TransactionErrors.class);

  private TransactionErrors() {}

  /** The error for a failed request to the transaction coordinator. */
  public static Errors of(Throwable failure) {
    Throwable cause = cause(failure);
    Errors error = Errors.forException(cause);
    return switch (error) {
      case REQUEST_TIMED_OUT, NOT_ENOUGH_REPLICAS, UNKNOWN_TOPIC_OR_PARTITION ->
          Errors.COORDINATOR_NOT_AVAILABLE;
      case NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR -> Errors.NOT_COORDINATOR;
      case MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE -> Errors.UNKNOWN_SERVER_ERROR;
      case UNKNOWN_SERVER_ERROR -> {
        LOG.error("Unexpected error in the transaction coordinator", cause);
        yield error;
      }
      default -> error;
    };
  }

  /** Unwraps a CompletionException. */
  public static Throwable cause(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }

  /** The exception for a batch or marker that a log rejected. */
  public static ApiException of(ProducerStateException rejected) {
    return of(rejected.reason()).exception(rejected.getMessage());
  }

  /** The error for a batch or marker that a log rejected. */
  public static Errors of(ProducerStateException.Reason reason) {
    return switch (reason) {
      case OUT_OF_ORDER_SEQUENCE -> Errors.OUT_OF_ORDER_SEQUENCE_NUMBER;
      case INVALID_PRODUCER_EPOCH -> Errors.INVALID_PRODUCER_EPOCH;
      case INVALID_TXN_STATE -> Errors.INVALID_TXN_STATE;
      case TRANSACTION_COORDINATOR_FENCED -> Errors.TRANSACTION_COORDINATOR_FENCED;
      case TRANSACTION_IN_DOUBT -> Errors.NOT_ENOUGH_REPLICAS; // Every client retries this one.
      case TOO_MANY_PRODUCERS -> Errors.POLICY_VIOLATION;
    };
  }
}
