package io.tidelog.handler;

import io.tidelog.coordinator.group.Groups;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.apache.kafka.common.requests.LeaveGroupRequest;
import org.apache.kafka.common.requests.LeaveGroupResponse;
import org.apache.kafka.common.requests.SyncGroupRequest;

/**
 * JoinGroup, SyncGroup, Heartbeat and LeaveGroup of the classic protocol, ConsumerGroupHeartbeat of
 * the KIP-848 one: members come, stay and go. The coordinator makes the answer, on its own threads.
 */
final class GroupMembershipHandlers {
  private final Groups groups;

  GroupMembershipHandlers(Groups groups) {
    this.groups = groups;
  }

  void join(Request request, Responder answer) {
    LaterAnswer.to(answer)
        .with(
            groups.join(request, request.body(JoinGroupRequest.class).data()),
            joined -> new JoinGroupResponse(joined, request.version()).data());
  }

  void sync(Request request, Responder answer) {
    SyncGroupRequest asked = request.body(SyncGroupRequest.class);
    if (!asked.areMandatoryProtocolTypeAndNamePresent()) {
      answer.complete(asked.getErrorResponse(Errors.INCONSISTENT_GROUP_PROTOCOL.exception()));
      return;
    }
    LaterAnswer.to(answer).with(groups.sync(request, asked.data()));
  }

  void heartbeat(Request request, Responder answer) {
    LaterAnswer.to(answer)
        .with(groups.heartbeat(request, request.body(HeartbeatRequest.class).data()));
  }

  void leave(Request request, Responder answer) {
    LaterAnswer.to(answer)
        .with(
            groups.leave(request, request.body(LeaveGroupRequest.class).normalizedData()),
            left -> new LeaveGroupResponse(left, request.version()).data());
  }

  void consumerHeartbeat(Request request, Responder answer) {
    LaterAnswer.to(answer)
        .with(
            groups.consumerHeartbeat(
                request, request.body(ConsumerGroupHeartbeatRequest.class).data()));
  }
}
