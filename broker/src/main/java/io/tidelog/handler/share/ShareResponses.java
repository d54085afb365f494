package io.tidelog.handler.share;

import io.tidelog.share.PartitionId;
import java.util.Map;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.ShareAcknowledgeTopicResponse;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.message.ShareFetchResponseData.ShareFetchableTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.metadata.PartitionRegistration;

/** Builds the responses of both APIs. */
final class ShareResponses {
  private ShareResponses() {}

  static PartitionData empty(PartitionId id) {
    return new PartitionData().setPartitionIndex(id.index()).setRecords(MemoryRecords.EMPTY);
  }

  /**
   * @param fetched the acknowledged partitions are added to it
   */
  static ShareFetchResponseData ofFetch(
      ShareCall call,
      Map<PartitionId, PartitionData> fetched,
      Map<PartitionId, ApiError> acknowledged,
      int lockDurationMs) {
    acknowledged.forEach((id, result) ->
        fetched
            .computeIfAbsent(id, ShareResponses::empty)
            .setAcknowledgeErrorCode(result.error().code())
            .setAcknowledgeErrorMessage(result.message()));
    ShareFetchResponseData response =
        new ShareFetchResponseData().setAcquisitionLockTimeoutMs(lockDurationMs);
    fetched.forEach((id, data) -> {
      if (data.errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code()) {
        PartitionRegistration state = call.leaderOf(id);
        data.currentLeader()
            .setLeaderId(state == null ? -1 : state.leader)
            .setLeaderEpoch(state == null ? -1 : state.leaderEpoch);
      } else if (data.acknowledgeErrorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code()) {
        data.currentLeader().setLeaderId(-1).setLeaderEpoch(-1);
      }
      ShareFetchableTopicResponse topic = response.responses().find(id.topicId());
      if (topic == null) {
        topic = new ShareFetchableTopicResponse().setTopicId(id.topicId());
        response.responses().add(topic);
      }
      topic.partitions().add(data);
    });
    for (Node node : call.leaders()) {
      response
          .nodeEndpoints()
          .add(
              new ShareFetchResponseData.NodeEndpoint()
                  .setNodeId(node.id())
                  .setHost(node.host())
                  .setPort(node.port())
                  .setRack(node.rack()));
    }
    return response;
  }

  static ShareAcknowledgeResponseData ofAcknowledge(
      ShareCall call, Map<PartitionId, ApiError> acknowledged, int lockDurationMs) {
    ShareAcknowledgeResponseData response =
        new ShareAcknowledgeResponseData().setAcquisitionLockTimeoutMs(lockDurationMs);
    acknowledged.forEach((id, result) -> {
      ShareAcknowledgeResponseData.PartitionData data =
          new ShareAcknowledgeResponseData.PartitionData()
              .setPartitionIndex(id.index())
              .setErrorCode(result.error().code())
              .setErrorMessage(result.message());
      if (result.is(Errors.NOT_LEADER_OR_FOLLOWER)) {
        PartitionRegistration state = call.leaderOf(id);
        data.currentLeader()
            .setLeaderId(state == null ? -1 : state.leader)
            .setLeaderEpoch(state == null ? -1 : state.leaderEpoch);
      }
      ShareAcknowledgeTopicResponse topic = response.responses().find(id.topicId());
      if (topic == null) {
        topic = new ShareAcknowledgeTopicResponse().setTopicId(id.topicId());
        response.responses().add(topic);
      }
      topic.partitions().add(data);
    });
    for (Node node : call.leaders()) {
      response
          .nodeEndpoints()
          .add(
              new ShareAcknowledgeResponseData.NodeEndpoint()
                  .setNodeId(node.id())
                  .setHost(node.host())
                  .setPort(node.port())
                  .setRack(node.rack()));
    }
    return response;
  }
}
