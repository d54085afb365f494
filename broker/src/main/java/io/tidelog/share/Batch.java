package io.tidelog.share;

/**
 * The header of a batch that was read from the log.
 *
 * @param position within the slice
 * @param isAborted always false for read_uncommitted
 */
record Batch(long first, long last, int position, int sizeBytes, boolean isAborted) {}
