package io.tidelog.handler.txn;

import io.tidelog.handler.common.PartitionLookup;
import io.tidelog.producer.ActiveProducer;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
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
final class DescribeProducersHandler implements RequestHandler {
  private static final long NO_OFFSET = -1;

  private final MetadataCache cache;
  private final AccessControl access;

  DescribeProducersHandler(MetadataCache cache, AccessControl access) {
    this.cache = cache;
    this.access = access;
  }

  @Override
  public void handle(Request request, Responder responder) {
    DescribeProducersResponseData response = new DescribeProducersResponseData();
    for (TopicRequest requested : request.body(DescribeProducersRequest.class).data().topics()) {
      TopicResponse topic = new TopicResponse().setName(requested.name());
      ApiError error = check(request, requested.name());
      requested
          .partitionIndexes()
          .forEach(index -> topic.partitions().add(partition(requested.name(), index, error)));
      response.topics().add(topic);
    }
    responder.complete(response);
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

  private PartitionResponse partition(String topic, int index, ApiError error) {
    PartitionResponse response = new PartitionResponse().setPartitionIndex(index);
    if (error.isFailure()) {
      return response.setErrorCode(error.error().code()).setErrorMessage(error.message());
    }
    PartitionLookup found = PartitionLookup.byName(cache, topic, index).orFollower();
    if (!found.isUsable()) {
      return response.setErrorCode(found.error().code());
    }
    return response.setActiveProducers(
        found.partition().activeProducers().stream().map(DescribeProducersHandler::row).toList());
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
