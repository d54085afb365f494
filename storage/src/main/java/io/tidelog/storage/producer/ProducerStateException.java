package io.tidelog.storage.producer;

/** A batch or marker conflicts with its producer's state. Nothing was changed. */
public final class ProducerStateException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** The reasons for a rejection, which match the error codes that clients receive. */
  public enum Reason {
    /** An earlier batch is missing, or this one is an earlier one that the log does not have. */
    OUT_OF_ORDER_SEQUENCE,
    /** A newer instance of this producer has written here. */
    INVALID_PRODUCER_EPOCH,
    /**
     * The producer has a transaction open, and the batch is not part of one; or it would open one
     * that was not verified.
     */
    INVALID_TXN_STATE,
    /** A newer transaction coordinator has written here. */
    TRANSACTION_COORDINATOR_FENCED,
    /** The producer is new to the partition, and the limit of producer states is reached. */
    TOO_MANY_PRODUCERS,
    /** The producer's open transaction may have lost its marker. The batch can be sent again. */
    TRANSACTION_IN_DOUBT
  }

  private final Reason reason;

  ProducerStateException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }
}
