package io.tidelog.storage.tools.verify;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.recovery.PartitionDirectory;
import io.tidelog.storage.recovery.RecoveryRules;
import io.tidelog.storage.tools.verify.TopicCatalog.Cleanup;
import io.tidelog.storage.tools.verify.TopicCatalog.TopicFacts;
import java.util.Map;
import java.util.Optional;

/**
 * What is known about a partition before its segments are read.
 *
 * @param disk the file system
 * @param partition the partition
 * @param files its files
 * @param state the state of its data directory
 * @param options how to check
 */
record PartitionContext(
    Disk disk,
    TopicPartition partition,
    PartitionDirectory files,
    DirectoryState state,
    VerifyOptions options) {
  private static final int DEFAULT_INDEX_INTERVAL_BYTES = 4096;

  /** Whether compaction may have removed records from the middle of the log. */
  enum Compaction {
    NEVER,
    PERHAPS,
    SURELY
  }

  Optional<TopicFacts> facts() {
    return state.topics().flatMap(topics -> topics.find(partition.topic()));
  }

  Compaction compaction() {
    Optional<TopicFacts> facts = facts();
    boolean compacts = facts.filter(topic -> topic.cleanup() == Cleanup.COMPACT).isPresent();
    Map<TopicPartition, Long> cleanerOffsets =
        state.saved().map(saved -> saved.of(OffsetCheckpoint.Kind.CLEANER)).orElse(Map.of());
    if (RecoveryRules.mayHaveGaps(partition, compacts, cleanerOffsets)) {
      return Compaction.SURELY;
    }
    boolean isKnown =
        facts.isPresent()
            || (state.stop() != Stop.UNKNOWN && state.has(OffsetCheckpoint.Kind.CLEANER));
    return isKnown ? Compaction.NEVER : Compaction.PERHAPS;
  }

  /** The log start offset according to the directory's checkpoints. */
  long start() {
    return state.offset(OffsetCheckpoint.Kind.LOG_START, partition).orElse(0L);
  }

  int indexIntervalBytes() {
    return facts().map(TopicFacts::indexIntervalBytes).orElse(DEFAULT_INDEX_INTERVAL_BYTES);
  }

  boolean isTiered() {
    return TieredLogs.isTiered(disk, files.folder(), partition.topic(), state.topics());
  }

  boolean isMetadata() {
    return partition.equals(TopicPartition.METADATA);
  }
}
