package io.tidelog.record;

/**
 * Limits on the decompressed size of a batch. They do not apply to uncompressed batches.
 *
 * @param memoryBytes the memory limit: the largest record, and the largest batch to recompress
 * @param batchBytes the limit on all records together, which bounds the time spent reading
 */
public record UnpackLimits(int memoryBytes, long batchBytes) {
  /** Records up to 64 MiB, batches up to 1 GiB. */
  public static final UnpackLimits DEFAULT = new UnpackLimits(64 << 20, 1L << 30);

  /** Checks that both are positive. */
  public UnpackLimits {
    if (memoryBytes <= 0 || batchBytes <= 0) {
      throw new IllegalArgumentException(
          "limits are " + memoryBytes + " and " + batchBytes + " bytes, expected more than 0");
    }
  }
}
