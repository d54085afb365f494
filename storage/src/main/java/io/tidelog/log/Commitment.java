package io.tidelog.log;

/**
 * What moves the high watermark of a single node: the append itself, or a group fsync. The high
 * watermark of a replica is set from outside, by {@link LogReplica#raiseHighWatermark}.
 */
public interface Commitment {

  /** Commits at once: an acknowledgement means the page cache. */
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
   * @param highWatermark the one before
   * @param end the new end offset
   */
  long highWatermarkAfter(long highWatermark, long end);

  /**
   * Told after so many batches were appended, outside of the log's lock, so that it can commit
   * later.
   */
  void written(PartitionLog log, int batches);
}
