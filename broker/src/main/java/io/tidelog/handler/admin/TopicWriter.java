package io.tidelog.handler.admin;

import io.tidelog.controller.Outcome;
import io.tidelog.protocol.Request;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;

/**
 * Makes the topic changes that a handler has accepted, within the partition limit and the client's
 * quota. A future completes when this node's metadata shows the change.
 */
public interface TopicWriter {
  /**
   * Creates topics.
   *
   * @param describable the topics whose configs the response may show
   */
  CompletableFuture<CreateTopicsResponseData> create(
      Request request, CreateTopicsRequestData accepted, Set<String> describable);

  /** Adds partitions. */
  CompletableFuture<List<CreatePartitionsTopicResult>> grow(
      Request request, List<CreatePartitionsTopic> topics, boolean validateOnly);

  /** Deletes topics, and returns their outcomes in the same order. */
  CompletableFuture<List<Outcome<Void>>> delete(Request request, List<Uuid> ids);
}
