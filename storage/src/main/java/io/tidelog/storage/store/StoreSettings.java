package io.tidelog.storage.store;

import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Function;

/**
 * Settings of a store as a whole, under Kafka's server-level names where there is one.
 *
 * @param logSettings the settings of each partition found at open
 * @param flushCheckIntervalMs how often logs are checked for flush.ms
 *     (log.flush.scheduler.interval.ms)
 * @param retentionCheckIntervalMs log.retention.check.interval.ms
 * @param checkpointIntervalMs log.flush.offset.checkpoint.interval.ms
 * @param recoveryThreads num.recovery.threads.per.data.dir
 * @param reservedBytes tidelog.reserved.disk.bytes, or -1: a hundredth of the disk, but at most 64
 *     MiB
 * @param topicIds the topic id of a partition whose directory has none; {@link TopicId#ZERO} if
 *     unknown
 * @param cleaner the compaction settings
 * @param replicas present if the store belongs to a node of a cluster, whose Raft client owns the
 *     metadata log.
 * @param files bounds on descriptors and index pages.
 * @param hasCopy whether a backup or a remote store may have the records of a log. Reads then wait
 *     at its lost offsets, so the owner of the store must ask that copy for them.
 */
public record StoreSettings(
    Function<TopicPartition, LogSettings> logSettings,
    long flushCheckIntervalMs,
    long retentionCheckIntervalMs,
    long checkpointIntervalMs,
    int recoveryThreads,
    long reservedBytes,
    Function<TopicPartition, TopicId> topicIds,
    CleanerSettings cleaner,
    FileLimits files,
    Optional<ReplicaSettings> replicas,
    BiPredicate<TopicPartition, LogSettings> hasCopy) {
  public static final StoreSettings DEFAULTS =
      of(_ -> LogSettings.DEFAULTS, 3_000, 300_000, 60_000, 2);

  /** For a single node, with the defaults of all other settings. */
  public static StoreSettings of(
      Function<TopicPartition, LogSettings> logSettings,
      long flushCheckIntervalMs,
      long retentionCheckIntervalMs,
      long checkpointIntervalMs,
      int recoveryThreads) {
    return new StoreSettings(
        logSettings,
        flushCheckIntervalMs,
        retentionCheckIntervalMs,
        checkpointIntervalMs,
        recoveryThreads,
        DiskReserve.BY_SIZE,
        partition -> TopicId.ZERO,
        CleanerSettings.DEFAULTS,
        FileLimits.DEFAULTS,
        Optional.empty(),
        (_, _) -> false);
  }

  /** Returns a copy with another tidelog.reserved.disk.bytes. */
  public StoreSettings withReservedBytes(long bytes) {
    return new StoreSettings(
        logSettings,
        flushCheckIntervalMs,
        retentionCheckIntervalMs,
        checkpointIntervalMs,
        recoveryThreads,
        bytes,
        topicIds,
        cleaner,
        files,
        replicas,
        hasCopy);
  }

  /** Returns a copy with this topic id lookup. */
  public StoreSettings withTopicIds(Function<TopicPartition, TopicId> ids) {
    return new StoreSettings(
        logSettings,
        flushCheckIntervalMs,
        retentionCheckIntervalMs,
        checkpointIntervalMs,
        recoveryThreads,
        reservedBytes,
        ids,
        cleaner,
        files,
        replicas,
        hasCopy);
  }

  /** Returns a copy with other compaction settings. */
  public StoreSettings withCleaner(CleanerSettings other) {
    return new StoreSettings(
        logSettings,
        flushCheckIntervalMs,
        retentionCheckIntervalMs,
        checkpointIntervalMs,
        recoveryThreads,
        reservedBytes,
        topicIds,
        other,
        files,
        replicas,
        hasCopy);
  }

  /** Returns a copy with other file limits. */
  public StoreSettings withFileLimits(FileLimits limits) {
    return new StoreSettings(
        logSettings,
        flushCheckIntervalMs,
        retentionCheckIntervalMs,
        checkpointIntervalMs,
        recoveryThreads,
        reservedBytes,
        topicIds,
        cleaner,
        limits,
        replicas,
        hasCopy);
  }

  /** Returns a copy for a node of a cluster. */
  public StoreSettings inCluster() {
    return inCluster(ReplicaSettings.DEFAULTS);
  }

  /** Returns a copy for a node of a cluster. */
  public StoreSettings inCluster(ReplicaSettings settings) {
    return new StoreSettings(
        logSettings,
        flushCheckIntervalMs,
        retentionCheckIntervalMs,
        checkpointIntervalMs,
        recoveryThreads,
        reservedBytes,
        topicIds,
        cleaner,
        files,
        Optional.of(settings),
        hasCopy);
  }

  /** Returns settings for logs that a backup or a remote store may have. */
  public StoreSettings withCopies(BiPredicate<TopicPartition, LogSettings> isCopied) {
    return new StoreSettings(
        logSettings,
        flushCheckIntervalMs,
        retentionCheckIntervalMs,
        checkpointIntervalMs,
        recoveryThreads,
        reservedBytes,
        topicIds,
        cleaner,
        files,
        replicas,
        isCopied);
  }

  /** Whether the logs are replicas. */
  public boolean isInCluster() {
    return replicas.isPresent();
  }
}
