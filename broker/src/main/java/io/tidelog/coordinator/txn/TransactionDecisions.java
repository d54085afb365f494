package io.tidelog.coordinator.txn;

import io.tidelog.storage.txn.Decisions;
import java.nio.ByteBuffer;
import org.apache.kafka.coordinator.transaction.TransactionState;

/** The decisions in {@code __transaction_state}. */
public final class TransactionDecisions {
  /**
   * A COMPLETE state follows from its PREPARE state. If a power cut takes it, the coordinator only
   * repeats the markers. They cannot end a later transaction, whose first record is a decision in
   * the same log, and so has synced the COMPLETE state too.
   */
  public static final Decisions ALL_BUT_COMPLETIONS =
      Decisions.ofRecords((key, value) -> !isCompletion(value));

  private TransactionDecisions() {}

  private static boolean isCompletion(ByteBuffer value) {
    if (!value.hasRemaining()) {
      return false;
    }
    try {
      byte state = TransactionRecordFormat.parse(value).transactionStatus();
      return state == TransactionState.COMPLETE_COMMIT.id()
          || state == TransactionState.COMPLETE_ABORT.id();
    } catch (RuntimeException unreadable) {
      return false;
    }
  }
}
