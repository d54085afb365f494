package io.tidelog.handler.group;

import io.tidelog.coordinator.group.Groups;
import io.tidelog.handler.common.PatternFilter;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestFaults;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.apache.kafka.common.requests.LeaveGroupRequest;
import org.apache.kafka.common.requests.LeaveGroupResponse;
import org.apache.kafka.common.requests.SyncGroupRequest;
import org.apache.kafka.common.utils.Utils;

/**
 * JoinGroup, SyncGroup, Heartbeat and LeaveGroup of the classic protocol, and
 * ConsumerGroupHeartbeat of KIP-848. The coordinator builds the responses.
 */
final class GroupMembershipHandlers {
  /**
   * A member id is this prefix, a dash and a UUID. A longer one would make its group unwritable.
   */
  private static final int MAX_MEMBER_PREFIX_BYTES = Short.MAX_VALUE - 37;

  private final Groups groups;
  private final MetadataCache cache;
  private final AccessControl access;

  GroupMembershipHandlers(Groups groups, MetadataCache cache, AccessControl access) {
    this.groups = groups;
    this.cache = cache;
    this.access = access;
  }

  void join(Request request, Responder responder) {
    JoinGroupRequestData requested = request.body(JoinGroupRequest.class).data();
    String prefix = Objects.requireNonNullElse(requested.groupInstanceId(), request.clientId());
    if (Utils.utf8Length(prefix) > MAX_MEMBER_PREFIX_BYTES) {
      throw RequestFaults.rejected(
          request,
          new InvalidRequestException(
              "The client id or instance id of a member may have at most %d bytes."
                  .formatted(MAX_MEMBER_PREFIX_BYTES)));
    }
    // The coordinator counts a protocol's entries as its members, so a repeated one breaks a group.
    Set<String> names = new HashSet<>();
    requested.protocols().removeIf(protocol -> !names.add(protocol.name()));
    responder.completeWhenDone(
        groups.join(request, requested),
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
    String regex = requested.subscribedTopicRegex();
    if (regex != null && !regex.isEmpty()) {
      // A trial: the coordinator compiles the pattern and matches all topics, without any limit.
      PatternFilter.apply(
          request, regex, cache.image().topics().topicsByName().keySet(), name -> name);
    }
    responder.completeWhenDone(groups.consumerHeartbeat(request, requested));
  }
}
