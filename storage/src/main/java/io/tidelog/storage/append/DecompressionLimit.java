package io.tidelog.storage.append;

import io.tidelog.record.InvalidBatchException;
import java.util.function.Supplier;

/**
 * The bytes that the offers of one request may decompress to together. For one thread at a time.
 */
public final class DecompressionLimit {
  private final Supplier<String> rejection;
  private long bytesLeft;

  /**
   * @param rejection called for each rejected batch; returns the message for the client
   */
  public DecompressionLimit(long maxBytes, Supplier<String> rejection) {
    this.bytesLeft = maxBytes;
    this.rejection = rejection;
  }

  /** Rejects the current batch if this many bytes of it exceed the limit. */
  void check(long batchBytes) {
    if (batchBytes > bytesLeft) {
      throw new InvalidBatchException(InvalidBatchException.Reason.TOO_LARGE, rejection.get());
    }
  }

  /** Counts a batch that was accepted or rejected. */
  void take(long batchBytes) {
    bytesLeft -= batchBytes;
  }
}
