package io.tidelog.producer;

import io.tidelog.record.RecordBatch;

/** A transaction that a producer wants to begin here, until its first batch is written. */
final class PendingTransaction {
  private final long sinceMs;
  private final TransactionProtocol protocol;
  private final TransactionGuard guard = new TransactionGuard();
  private short epoch;
  private int lowestSequence;

  /** The client that the producer's future state is charged to, or null. */
  String holder;

  PendingTransaction(FirstBatch first, long sinceMs) {
    this.sinceMs = sinceMs;
    this.protocol = first.protocol();
    this.epoch = first.epoch();
    this.lowestSequence = first.baseSequence();
  }

  /** A transaction that has sent no batch yet, and only keeps room for the producer's state. */
  static PendingTransaction claim(long producerId, long sinceMs) {
    return new PendingTransaction(
        new FirstBatch(producerId, RecordBatch.NO_PRODUCER_EPOCH, RecordBatch.NO_SEQUENCE, null),
        sinceMs);
  }

  boolean isClaim() {
    return protocol == null;
  }

  /** Notes another first batch. Several may be in flight at once, and may be reordered. */
  void note(FirstBatch batch) {
    if (batch.epoch() > epoch) {
      epoch = batch.epoch();
      lowestSequence = batch.baseSequence();
    } else if (batch.epoch() == epoch) {
      lowestSequence = Math.min(lowestSequence, batch.baseSequence());
    }
  }

  short epoch() {
    return epoch;
  }

  long sinceMs() {
    return sinceMs;
  }

  TransactionGuard guard() {
    return guard;
  }

  boolean raisesEpochs() {
    return protocol == TransactionProtocol.V2;
  }

  /** The sequence number with which the transaction begins, as far as is known. */
  int lowestSequence() {
    return lowestSequence;
  }

  /**
   * Whether a marker ends the previous transaction rather than this one. A producer may begin its
   * next transaction before the marker that bumps the epoch has arrived.
   */
  boolean isAfter(short markerEpoch) {
    return raisesEpochs() && epoch == markerEpoch;
  }
}
