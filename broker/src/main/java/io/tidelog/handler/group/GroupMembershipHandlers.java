package io.tidelog.handler.group;

import io.tidelog.coordinator.group.Groups;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import io.tidelog.security.acl.AccessControl;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.apache.kafka.common.requests.LeaveGroupRequest;
import org.apache.kafka.common.requests.LeaveGroupResponse;
import org.apache.kafka.common.requests.SyncGroupRequest;

/**
 * JoinGroup, SyncGroup, Heartbeat and LeaveGroup of the classic protocol, and
 * ConsumerGroupHeartbeat of KIP-848. The coordinator builds the responses on its own threads.
 */
final class GroupMembershipHandlers {
  private final Groups groups;
  private final AccessControl access;

  GroupMembershipHandlers(Groups groups, AccessControl access) {
    this.groups = groups;
    this.access = access;
  }

  void join(Request request, Responder responder) {
    responder.completeWhenDone(
        groups.join(request, request.body(JoinGroupRequest.class).data()),
        joined -> new JoinGroupResponse(joined, request.version()).data());
  }

  void sync(Request request, Responder responder) {
    SyncGroupRequest requested = request.body(SyncGroupRequest.class);
    if (!requested.areMandatoryProtocolTypeAndNamePresent()) {
      responder.complete(
          requested.getErrorResponse(Errors.INCONSISTENT_GROUP_PROTOCOL.exception()));
      return;
    }
    responder.completeWhenDone(groups.sync(request, requested.data()));
  }

  void heartbeat(Request request, Responder responder) {
    responder.completeWhenDone(
        groups.heartbeat(request, request.body(HeartbeatRequest.class).data()));
  }

  void leave(Request request, Responder responder) {
    responder.completeWhenDone(
        groups.leave(request, request.body(LeaveGroupRequest.class).normalizedData()),
        left -> new LeaveGroupResponse(left, request.version()).data());
  }

  void consumerHeartbeat(Request request, Responder responder) {
    ConsumerGroupHeartbeatRequestData requested =
        request.body(ConsumerGroupHeartbeatRequest.class).data();
    // The coordinator itself leaves such topics out of a regex subscription.
    if (requested.subscribedTopicNames() != null
        && !new GroupAccess(access, request)
            .mayDescribeTopics(requested.subscribedTopicNames().stream())) {
      responder.complete(
          new ConsumerGroupHeartbeatResponseData()
              .setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code()));
      return;
    }
    responder.completeWhenDone(groups.consumerHeartbeat(request, requested));
  }
}
