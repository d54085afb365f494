package io.tidelog.controller;

import java.util.Map;
import org.apache.kafka.common.Uuid;

/**
 * A topic that was created, or that passed validation.
 *
 * @param id the topic id; unused if the topic was only validated
 * @param partitions the number of partitions
 * @param configs the topic's config overrides
 */
public record CreatedTopic(Uuid id, int partitions, Map<String, String> configs) {
  /** The cluster has one node. */
  public static final short REPLICATION_FACTOR = 1;

  public CreatedTopic {
    configs = Map.copyOf(configs);
  }
}
