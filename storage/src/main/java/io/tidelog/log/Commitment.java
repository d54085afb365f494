package io.tidelog.log;

/**
 * What moves the high watermark of a single node: the append itself, or a later flush. The high
 * watermark of a replica is set from outside, by {@link LogReplica#raiseHighWatermark}.
 */
public interface Commitment {

  /** Commits immediately, so an acknowledgement means that the batch is in the page cache. */
  Commitment AT_ONCE =
      new Commitment() {
        @Override
        public long highWatermarkAfter(long highWatermark, long end) {
          return end;
        }

        @Override
        public void written(PartitionLog log, int batches) {
          // Committed already.
        }
      };

  /**
   * The high watermark to publish together with a new end offset.
   *
   * @param highWatermark the current high watermark
   * @param end the new end offset
   */
  long highWatermarkAfter(long highWatermark, long end);

  /**
   * Called outside the log's lock after batches were appended, so that a later commit can follow.
   *
   * @param batches how many of them wait for their acknowledgement; may be 0
   */
  void written(PartitionLog log, int batches);
}
