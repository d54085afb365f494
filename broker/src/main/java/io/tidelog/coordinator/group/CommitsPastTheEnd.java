package io.tidelog.coordinator.group;

import io.tidelog.config.Printable;
import io.tidelog.producer.OffsetRange;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds committed offsets beyond the end of a log whose tail was lost in a crash. It runs on a
 * single node, while a partition of {@code __consumer_offsets} loads. A consumer detects the loss
 * by the leader epoch of its commit. If the commit has no epoch, the consumer skips the new
 * records, so the offsets are recorded for health.
 */
final class CommitsPastTheEnd {
  private static final Logger LOG = LoggerFactory.getLogger(CommitsPastTheEnd.class);

  private record Found(Partition partition, OffsetRange reused) {}

  private final MetadataCache topics;
  private final Map<OffsetCommitKey, Found> found = new ConcurrentHashMap<>();

  /** The crashes since the last write to the loaded partition. Each raised every epoch by one. */
  private final int crashes;

  CommitsPastTheEnd(MetadataCache topics, Partition loaded) {
    this.topics = topics;
    this.crashes = loaded.leaderEpoch() - loaded.latestEpoch();
  }

  void note(CoordinatorRecord record) {
    if (crashes <= 0 || !(record.key() instanceof OffsetCommitKey key)) {
      return;
    }
    found.remove(key);
    if (record.value() != null
        && record.value().message() instanceof OffsetCommitValue commit
        && commit.leaderEpoch() < 0) {
      topics
          .find(key.topic())
          .filter(
              topic ->
                  commit.topicId().equals(Uuid.ZERO_UUID) || commit.topicId().equals(topic.id()))
          .flatMap(topic -> topic.partition(key.partition()))
          .filter(partition -> !partition.isClosed() && partition.leaderEpoch() >= crashes)
          .ifPresent(partition -> check(key, commit.offset(), partition));
    }
  }

  private void check(OffsetCommitKey key, long offset, Partition partition) {
    long end = partition.endOfEarlierEpoch(partition.leaderEpoch() - crashes);
    if (offset > end) {
      found.put(key, new Found(partition, new OffsetRange(end, offset)));
    }
  }

  /** Call it after the load. */
  void record() {
    found.forEach(
        (key, each) -> {
          LOG.warn(
              "Group {} has committed offset {} of {} without a leader epoch, but the log ended at {} after a crash. Reset the group to that offset, or it skips new records.",
              Printable.of(key.group()),
              each.reused.end(),
              each.partition.topicPartition(),
              each.reused.start());
          each.partition.reuses(each.reused);
        });
    found.clear();
  }
}
