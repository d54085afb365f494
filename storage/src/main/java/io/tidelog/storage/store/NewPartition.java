package io.tidelog.storage.store;

import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;

/**
 * A partition to create.
 *
 * @param topicId the topic id, which is stored in the partition's directory
 * @param settings the log's settings
 */
public record NewPartition(TopicPartition partition, TopicId topicId, LogSettings settings) {}
