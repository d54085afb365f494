package io.tidelog.handler.txn;

import io.tidelog.handler.common.PartitionLookup;
import io.tidelog.handler.common.ResponseBudget;
import io.tidelog.protocol.Request;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import io.tidelog.storage.producer.ActiveProducer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeProducersRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.PartitionResponse;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.message.DescribeProducersResponseData.TopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DescribeProducersRequest;

/** DescribeProducers: returns the producer state of partitions. */
final class DescribeProducersHandler {
  private static final long NO_OFFSET = -1;

  /** The snapshot of a producer, its row and its encoding. */
  private static final long PRODUCER_BYTES = 150;

  private final MetadataCache cache;
  private final AccessControl access;

  DescribeProducersHandler(MetadataCache cache, AccessControl access) {
    this.cache = cache;
    this.access = access;
  }

  CompletableFuture<DescribeProducersResponseData> describe(
      Request request, ResponseBudget.Claim heap) {
    DescribeProducersResponseData response = new DescribeProducersResponseData();
    for (TopicRequest requested : request.body(DescribeProducersRequest.class).data().topics()) {
      TopicResponse topic = new TopicResponse().setName(requested.name());
      ApiError error = check(request, requested.name());
      requested
          .partitionIndexes()
          .forEach(
              index -> topic.partitions().add(partition(requested.name(), index, error, heap)));
      response.topics().add(topic);
    }
    return CompletableFuture.completedFuture(response);
  }

  private ApiError check(Request request, String topic) {
    try {
      Topic.validate(topic);
    } catch (InvalidTopicException e) {
      return ApiError.fromThrowable(e);
    }
    if (!access.allows(request, Permission.READ_TOPIC, topic)) {
      return new ApiError(Errors.TOPIC_AUTHORIZATION_FAILED);
    }
    return cache.find(topic).isPresent()
        ? ApiError.NONE
        : new ApiError(Errors.UNKNOWN_TOPIC_OR_PARTITION);
  }

  private PartitionResponse partition(
      String topic, int index, ApiError error, ResponseBudget.Claim heap) {
    PartitionResponse response = new PartitionResponse().setPartitionIndex(index);
    if (error.isFailure()) {
      return response.setErrorCode(error.error().code()).setErrorMessage(error.message());
    }
    PartitionLookup found = PartitionLookup.byName(cache, topic, index).orFollower();
    if (!found.isUsable()) {
      return response.setErrorCode(found.error().code());
    }
    List<ActiveProducer> producers = found.partition().activeProducers();
    if (!heap.tryAdd(PRODUCER_BYTES * producers.size())) {
      // Kafka's admin client retries the partition after this error.
      return response.setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code());
    }
    return response.setActiveProducers(
        producers.stream().map(DescribeProducersHandler::row).toList());
  }

  private static ProducerState row(ActiveProducer producer) {
    return new ProducerState()
        .setProducerId(producer.producerId())
        .setProducerEpoch(producer.epoch())
        .setLastSequence(producer.lastSequence())
        .setLastTimestamp(producer.lastTimestampMs())
        .setCoordinatorEpoch(producer.coordinatorEpoch())
        .setCurrentTxnStartOffset(producer.transactionStart().orElse(NO_OFFSET));
  }
}
