package io.tidelog.storage.store;

import io.tidelog.storage.ids.TopicPartition;
import java.nio.file.Path;

/**
 * A partition that cannot be compacted until it is repaired. Compaction is retried when the file or
 * the partition's settings change, or on request.
 *
 * @param partition the partition
 * @param file the file that blocks compaction
 * @param position the byte position of the problem, or -1 if unknown
 * @param reason the full message
 * @param sinceMs when the problem was found
 */
public record Uncleanable(
    TopicPartition partition, Path file, long position, String reason, long sinceMs) {}
