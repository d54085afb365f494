package io.tidelog.coordinator;

import io.tidelog.storage.producer.TransactionProtocol;

/** What a partition requires before it accepts the first batch of a transaction. */
public enum PartitionVerificationMode {
  /** As {@link #VERIFY}, for clients that predate the error TRANSACTION_ABORTABLE. */
  VERIFY_OLD,
  /** The producer must have added the partition to the transaction. */
  VERIFY,
  /** The broker adds the partition to the transaction (transactions v2). */
  ADD;

  private static final int FIRST_PRODUCE_THAT_ADDS = 12;
  private static final int FIRST_PRODUCE_WITH_ABORTABLE = 11;
  private static final int FIRST_COMMIT_THAT_ADDS = 5;
  private static final int FIRST_COMMIT_WITH_ABORTABLE = 4;

  /** The mode for a version of Produce. */
  public static PartitionVerificationMode ofProduce(int version) {
    return of(version, FIRST_PRODUCE_WITH_ABORTABLE, FIRST_PRODUCE_THAT_ADDS);
  }

  /** The mode for a version of TxnOffsetCommit. */
  public static PartitionVerificationMode ofOffsetCommit(int version) {
    return of(version, FIRST_COMMIT_WITH_ABORTABLE, FIRST_COMMIT_THAT_ADDS);
  }

  private static PartitionVerificationMode of(
      int version, int firstWithAbortable, int firstThatAdds) {
    if (version >= firstThatAdds) {
      return ADD;
    }
    return version >= firstWithAbortable ? VERIFY : VERIFY_OLD;
  }

  /** The transaction protocol of producers that use this mode. */
  public TransactionProtocol protocol() {
    return this == ADD ? TransactionProtocol.V2 : TransactionProtocol.V1;
  }
}
