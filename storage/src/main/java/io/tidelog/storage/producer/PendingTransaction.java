package io.tidelog.storage.producer;

import io.tidelog.record.RecordBatch;

/** A transaction that a producer wants to begin here, until its first batch is written. */
final class PendingTransaction {
  private final long sinceMs;
  private final TransactionProtocol protocol;
  private final TransactionGuard guard = new TransactionGuard();
  private short epoch;
  private int lowestSequence;

  /** Batches of several epochs may share the guard. */
  private short lowestEpoch;

  /** The client that the producer's future state is charged to, or null. */
  String holder;

  PendingTransaction(FirstBatch first, long sinceMs) {
    this.sinceMs = sinceMs;
    this.protocol = first.protocol();
    this.epoch = first.epoch();
    this.lowestEpoch = first.epoch();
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
    lowestEpoch = (short) Math.min(lowestEpoch, batch.epoch());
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
   * Whether a marker ends an earlier transaction rather than this one. No batch may be written
   * after its own transaction's marker, which never has a lower epoch than the batch.
   *
   * <p>A copy of an earlier epoch's marker may arrive late. A producer may also begin its next
   * transaction before the marker that bumps the epoch has arrived.
   */
  boolean isAfter(short markerEpoch) {
    return markerEpoch < lowestEpoch || (raisesEpochs() && epoch == markerEpoch);
  }
}
