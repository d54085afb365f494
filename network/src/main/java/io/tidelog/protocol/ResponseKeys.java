package io.tidelog.protocol;

import static java.util.stream.Collectors.flatMapping;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/** Checks the APIs that have a plain list in the request and a keyed collection in the response. */
final class ResponseKeys {
  private static final short FIRST_METADATA_WITH_IDS = 12;

  private final KeyCollisions collisions = new KeyCollisions();
  private final KeyCollisions ofPartitions = KeyCollisions.ofPartitions();

  /**
   * Throws InvalidRequestException if the keys of the response, or of an error response, collide.
   */
  void check(ApiMessage request, short version) {
    if (request instanceof MetadataRequestData metadata && metadata.topics() != null) {
      // The handler uses the text of an unknown id as its key.
      check(
          metadata.topics(),
          topic ->
              version >= FIRST_METADATA_WITH_IDS && !topic.topicId().equals(Uuid.ZERO_UUID)
                  ? topic.topicId().toString()
                  : topic.name());
    } else if (request instanceof AddPartitionsToTxnRequestData add) {
      checkPartitions(add.v3AndBelowTopics());
      add.transactions().forEach(transaction -> checkPartitions(transaction.topics()));
    } else if (request instanceof DescribeTopicPartitionsRequestData describe) {
      check(describe.topics(), topic -> topic.name());
    } else if (request instanceof DeleteTopicsRequestData delete) {
      check(delete.topicNames(), name -> name);
      check(delete.topics(), topic -> DeletionNames.of(delete, topic.name(), topic.topicId()));
    } else if (request instanceof DeleteGroupsRequestData delete) {
      check(delete.groupsNames(), name -> name);
    } else if (request instanceof DeleteRecordsRequestData delete) {
      check(delete.topics(), topic -> topic.name());
      delete
          .topics()
          .forEach(topic -> checkIndexes(topic.partitions(), each -> each.partitionIndex()));
    } else if (request instanceof OffsetDeleteRequestData delete) {
      // The response merges the entries that have the same topic.
      delete.topics().stream()
          .collect(
              groupingBy(
                  topic -> topic.name(),
                  flatMapping(topic -> topic.partitions().stream(), toList())))
          .values()
          .forEach(partitions -> checkIndexes(partitions, each -> each.partitionIndex()));
    }
  }

  private void checkPartitions(Collection<AddPartitionsToTxnTopic> topics) {
    topics.stream()
        .collect(
            groupingBy(
                topic -> topic.name(), flatMapping(topic -> topic.partitions().stream(), toList())))
        .values()
        .forEach(partitions -> checkIndexes(partitions, index -> index));
  }

  private <T> void checkIndexes(List<T> partitions, ToIntFunction<T> indexOf) {
    ofPartitions.checkGrowing(partitions.stream().mapToInt(indexOf).toArray());
  }

  private <T> void check(List<T> entries, Function<T, Object> keyOf) {
    collisions.checkGrowing(entries.stream().map(keyOf).mapToInt(Objects::hashCode).toArray());
  }
}
