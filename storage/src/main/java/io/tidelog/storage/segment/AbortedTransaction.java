package io.tidelog.storage.segment;

/**
 * An aborted transaction, whose records read_committed consumers must skip.
 *
 * @param producerId the transaction's producer
 * @param firstOffset the offset of its first record
 * @param lastOffset the offset of its abort marker
 * @param lastStableOffset the last stable offset after the marker was written
 */
public record AbortedTransaction(
    long producerId, long firstOffset, long lastOffset, long lastStableOffset) {

  /**
   * All transactions that began below this offset had ended with this marker. A follower of Kafka
   * can record a last stable offset beyond the marker, from a later batch of the same fetch.
   */
  public long decidedBelow() {
    return Math.min(lastStableOffset, lastOffset + 1);
  }

  /** The entry as a leader writes it. */
  public AbortedTransaction asOfItsMarker() {
    return new AbortedTransaction(producerId, firstOffset, lastOffset, decidedBelow());
  }
}
