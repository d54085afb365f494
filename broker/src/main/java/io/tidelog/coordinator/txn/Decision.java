package io.tidelog.coordinator.txn;

import java.util.List;
import java.util.Optional;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;

/**
 * The result of a transactional request. A rejection is thrown instead, as one of Kafka's API
 * exceptions.
 *
 * @param next the new state; empty if it does not change
 * @param response the response, sent once the new state is committed
 */
record Decision<T>(Optional<TransactionMetadata> next, T response) {

  static <T> Decision<T> stay(T response) {
    return new Decision<>(Optional.empty(), response);
  }

  static <T> Decision<T> move(TransactionMetadata next, T response) {
    return new Decision<>(Optional.of(next), response);
  }

  /** The records to append. */
  List<TransactionRecord> records() {
    return next.map(TransactionRecord::of).stream().toList();
  }
}
