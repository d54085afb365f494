package io.tidelog.handler.admin;

import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Topic;
import java.util.Optional;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitions;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.ElectLeadersRequest;

/** ElectLeaders: no election is ever needed, because each partition has one replica. */
final class ElectLeadersHandler implements RequestHandler {
  private final MetadataCache cache;

  ElectLeadersHandler(MetadataCache cache) {
    this.cache = cache;
  }

  @Override
  public void handle(Request request, Responder responder) {
    ElectLeadersRequestData requested = request.body(ElectLeadersRequest.class).data();
    if (requested.electionType() != ElectionType.PREFERRED.value
        && requested.electionType() != ElectionType.UNCLEAN.value) {
      responder.fail(
          new InvalidRequestException("Unknown election type " + requested.electionType()));
    } else {
      responder.complete(requested.topicPartitions() == null ? ofAll() : ofThose(requested));
    }
  }

  /** A request for all partitions omits those that need no election. */
  private ElectLeadersResponseData ofAll() {
    ElectLeadersResponseData body = new ElectLeadersResponseData();
    cache
        .all()
        .forEach(topic ->
            body.replicaElectionResults().add(new ReplicaElectionResult().setTopic(topic.name())));
    return body;
  }

  private ElectLeadersResponseData ofThose(ElectLeadersRequestData requested) {
    ElectLeadersResponseData body = new ElectLeadersResponseData();
    for (TopicPartitions named : requested.topicPartitions()) {
      ReplicaElectionResult result = new ReplicaElectionResult().setTopic(named.topic());
      body.replicaElectionResults().add(result);
      Optional<Topic> topic = cache.find(named.topic());
      for (int index : named.partitions()) {
        ApiError error = elect(named.topic(), topic, index);
        result
            .partitionResult()
            .add(
                new PartitionResult()
                    .setPartitionId(index)
                    .setErrorCode(error.error().code())
                    .setErrorMessage(error.message()));
      }
    }
    return body;
  }

  private static ApiError elect(String name, Optional<Topic> topic, int index) {
    if (topic.isEmpty()) {
      return new ApiError(Errors.UNKNOWN_TOPIC_OR_PARTITION, "No such topic as " + name);
    }
    return topic.get().partition(index).isEmpty()
        ? new ApiError(
            Errors.UNKNOWN_TOPIC_OR_PARTITION, "No such partition as " + name + "-" + index)
        : new ApiError(Errors.ELECTION_NOT_NEEDED);
  }
}
