package io.tidelog.metrics.snapshot;

/**
 * The lag of a group in one partition. Both numbers are -1 without a commit. Internal: not part of
 * the released API.
 *
 * @param lag the high watermark minus the committed offset, at least 0
 */
public record PartitionLag(int partition, long committedOffset, long lag) {}
