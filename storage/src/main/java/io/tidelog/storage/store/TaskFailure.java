package io.tidelog.storage.store;

import io.tidelog.storage.ids.TopicPartition;

/**
 * A background task that has failed on a partition and is being retried.
 *
 * @param partition the partition
 * @param task such as retention, flush or compaction
 * @param reason why the last attempt failed
 * @param attempts how many attempts in a row have failed
 * @param sinceMs when the first of them failed
 */
public record TaskFailure(
    TopicPartition partition, String task, String reason, int attempts, long sinceMs) {}
