package io.tidelog.storage.store;

import io.tidelog.storage.ids.TopicPartition;
import java.nio.file.Path;

/**
 * A partition that is moving to another data directory.
 *
 * @param partition the partition
 * @param directory the target data directory
 * @param copiedBytes the log bytes copied so far
 * @param offsetLag the number of offsets not yet copied
 */
public record MovingLog(
    TopicPartition partition, Path directory, long copiedBytes, long offsetLag) {}
