package io.tidelog.coordinator.group;

import io.tidelog.coordinator.EventQueues;
import io.tidelog.coordinator.LazyCoordinator;
import io.tidelog.coordinator.LedPartitions;
import java.util.function.Supplier;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.coordinator.group.GroupCoordinatorConfig;

/** Runs a small offset commit on its event loop, if the append will not wait for the disk. */
final class QuickCommits {
  /** Of the commit's batch. That is about a hundred offsets. */
  private static final int MAX_BYTES = 32 << 10;

  /** More than the header of a batch, and more than a record needs besides its strings. */
  private static final int OVERHEAD_BYTES = 128;

  private static final int MAX_BYTES_PER_CHAR = 3;

  private final EventQueues events;
  private final LedPartitions led;
  private final int partitionCount;

  /** With a linger time, a commit may have to write the batch of other requests. */
  private final boolean isEnabled;

  QuickCommits(
      EventQueues events, LedPartitions led, int partitionCount, GroupCoordinatorConfig config) {
    this.events = events;
    this.led = led;
    this.partitionCount = partitionCount;
    this.isEnabled =
        config.appendLingerMs().isEmpty()
            && config.offsetTopicCompressionType() == CompressionType.NONE;
  }

  /**
   * @param commit passes the request to the coordinator
   */
  <T> T run(OffsetCommitRequestData request, Supplier<T> commit) {
    long sizeBytes = maxBatchBytes(request);
    if (!isEnabled || sizeBytes > MAX_BYTES) {
      return commit.get();
    }
    int partition = LazyCoordinator.partitionFor(request.groupId(), partitionCount);
    return events.writeOnCaller(
        partition, () -> led.canAppendAtOnce(partition, (int) sizeBytes), commit);
  }

  private static long maxBatchBytes(OffsetCommitRequestData request) {
    long sizeBytes = OVERHEAD_BYTES;
    for (OffsetCommitRequestTopic topic : request.topics()) {
      for (OffsetCommitRequestPartition partition : topic.partitions()) {
        String metadata = partition.committedMetadata();
        long chars = request.groupId().length() + (metadata == null ? 0L : metadata.length());
        sizeBytes += OVERHEAD_BYTES + topic.name().length() + MAX_BYTES_PER_CHAR * chars;
      }
    }
    return sizeBytes;
  }
}
