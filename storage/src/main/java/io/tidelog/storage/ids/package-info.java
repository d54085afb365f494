/**
 * Job: the names that all other packages use: partitions, topic ids, ranges of offsets, and the
 * files of a segment.
 *
 * <p>Start reading at: {@link io.tidelog.storage.ids.TopicPartition}.
 *
 * <p>Uses: nothing of ours.
 *
 * <p>Threads: any. The values are immutable.
 */
package io.tidelog.storage.ids;
