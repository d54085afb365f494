package io.tidelog.handler.admin;

import io.tidelog.controller.Placement;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Topic;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.NoReassignmentInProgressException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignablePartitionResponse;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignableTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterPartitionReassignmentsRequest;
import org.apache.kafka.common.requests.ApiError;

/**
 * AlterPartitionReassignments: validates the request. The only valid assignment is the current one.
 */
final class AlterPartitionReassignmentsHandler implements RequestHandler {
  private final MetadataCache cache;

  AlterPartitionReassignmentsHandler(MetadataCache cache) {
    this.cache = cache;
  }

  @Override
  public void handle(Request request, Responder responder) {
    AlterPartitionReassignmentsRequestData requested =
        request.body(AlterPartitionReassignmentsRequest.class).data();
    AlterPartitionReassignmentsResponseData body =
        new AlterPartitionReassignmentsResponseData()
            .setAllowReplicationFactorChange(requested.allowReplicationFactorChange());
    for (ReassignableTopic topic : requested.topics()) {
      ReassignableTopicResponse result = new ReassignableTopicResponse().setName(topic.name());
      body.responses().add(result);
      for (ReassignablePartition partition : topic.partitions()) {
        ApiError error = reassign(topic.name(), partition);
        result
            .partitions()
            .add(
                new ReassignablePartitionResponse()
                    .setPartitionIndex(partition.partitionIndex())
                    .setErrorCode(error.error().code())
                    .setErrorMessage(error.message()));
      }
    }
    responder.complete(body);
  }

  private ApiError reassign(String topic, ReassignablePartition wanted) {
    try {
      checkKnown(topic, wanted.partitionIndex());
      if (wanted.replicas() == null) {
        throw new NoReassignmentInProgressException(Errors.NO_REASSIGNMENT_IN_PROGRESS.message());
      }
      Placement.checkReplicas(cache.node(), wanted.replicas());
      return ApiError.NONE;
    } catch (ApiException rejected) {
      return ApiError.fromThrowable(rejected);
    }
  }

  private void checkKnown(String name, int index) {
    Topic topic =
        cache
            .find(name)
            .orElseThrow(() ->
                new UnknownTopicOrPartitionException("Unable to find a topic named " + name + "."));
    if (topic.partition(index).isEmpty()) {
      throw new UnknownTopicOrPartitionException(
          "Unable to find partition " + name + ":" + index + ".");
    }
  }
}
