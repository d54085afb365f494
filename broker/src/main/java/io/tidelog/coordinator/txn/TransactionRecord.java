package io.tidelog.coordinator.txn;

import org.apache.kafka.coordinator.transaction.TransactionMetadata;

/**
 * A record of {@code __transaction_state}.
 *
 * @param transactionalId the key
 * @param state the new state, which must not be modified; null for a tombstone
 */
record TransactionRecord(String transactionalId, TransactionMetadata state) {

  static TransactionRecord of(TransactionMetadata state) {
    return new TransactionRecord(state.transactionalId(), state);
  }

  static TransactionRecord tombstone(String transactionalId) {
    return new TransactionRecord(transactionalId, null);
  }
}
