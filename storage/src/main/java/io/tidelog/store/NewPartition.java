package io.tidelog.store;

import io.tidelog.checkpoint.TopicId;
import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.log.LogSettings;

/**
 * A partition to create.
 *
 * @param topicId the topic id, which is stored in the partition's directory
 * @param settings the log's settings
 */
public record NewPartition(TopicPartition partition, TopicId topicId, LogSettings settings) {}
