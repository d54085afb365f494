package io.tidelog.security.acl;

import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import java.util.List;
import org.apache.kafka.common.requests.AddOffsetsToTxnRequest;
import org.apache.kafka.common.requests.AlterShareGroupOffsetsRequest;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.DeleteShareGroupOffsetsRequest;
import org.apache.kafka.common.requests.EndTxnRequest;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.requests.LeaveGroupRequest;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.apache.kafka.common.requests.OffsetDeleteRequest;
import org.apache.kafka.common.requests.ShareGroupHeartbeatRequest;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatRequest;
import org.apache.kafka.common.requests.StreamsGroupTopologyDescriptionUpdateRequest;
import org.apache.kafka.common.requests.SyncGroupRequest;
import org.apache.kafka.common.requests.TxnOffsetCommitRequest;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;

/** Rejects a whole request if its client lacks a permission that the API requires. */
public final class RequestGate implements RequestHandler {
  private final AccessControl access;
  private final List<Permission> required;
  private final RequestHandler handler;

  private RequestGate(AccessControl access, List<Permission> required, RequestHandler handler) {
    this.access = access;
    this.required = required;
    this.handler = handler;
  }

  /** A handler that runs the given one if the client has the rule's required permissions. */
  public static RequestHandler before(
      RequestHandler handler, AccessRule rule, AccessControl access) {
    return rule.required().isEmpty() ? handler : new RequestGate(access, rule.required(), handler);
  }

  @Override
  public void handle(Request request, Responder responder) {
    for (Permission permission : required) {
      if (!access.allows(request, permission, resource(request, permission.resourceType()))) {
        responder.fail(permission.error().exception());
        return;
      }
    }
    handler.handle(request, responder);
  }

  private static String resource(Request request, ResourceType type) {
    return switch (type) {
      case CLUSTER -> Resource.CLUSTER_NAME;
      case GROUP -> groupId(request);
      case TRANSACTIONAL_ID -> transactionalId(request);
      default -> throw notNamed(request, type);
    };
  }

  private static String groupId(Request request) {
    return switch (request.apiKey()) {
      case JOIN_GROUP -> request.body(JoinGroupRequest.class).data().groupId();
      case SYNC_GROUP -> request.body(SyncGroupRequest.class).data().groupId();
      case HEARTBEAT -> request.body(HeartbeatRequest.class).data().groupId();
      case LEAVE_GROUP -> request.body(LeaveGroupRequest.class).data().groupId();
      case CONSUMER_GROUP_HEARTBEAT ->
          request.body(ConsumerGroupHeartbeatRequest.class).data().groupId();
      case STREAMS_GROUP_HEARTBEAT ->
          request.body(StreamsGroupHeartbeatRequest.class).data().groupId();
      case STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE ->
          request.body(StreamsGroupTopologyDescriptionUpdateRequest.class).data().groupId();
      case SHARE_GROUP_HEARTBEAT -> request.body(ShareGroupHeartbeatRequest.class).data().groupId();
      case ALTER_SHARE_GROUP_OFFSETS ->
          request.body(AlterShareGroupOffsetsRequest.class).data().groupId();
      case DELETE_SHARE_GROUP_OFFSETS ->
          request.body(DeleteShareGroupOffsetsRequest.class).data().groupId();
      case OFFSET_COMMIT -> request.body(OffsetCommitRequest.class).data().groupId();
      case OFFSET_DELETE -> request.body(OffsetDeleteRequest.class).data().groupId();
      case ADD_OFFSETS_TO_TXN -> request.body(AddOffsetsToTxnRequest.class).data().groupId();
      case TXN_OFFSET_COMMIT -> request.body(TxnOffsetCommitRequest.class).data().groupId();
      default -> throw notNamed(request, ResourceType.GROUP);
    };
  }

  private static String transactionalId(Request request) {
    return switch (request.apiKey()) {
      case ADD_OFFSETS_TO_TXN ->
          request.body(AddOffsetsToTxnRequest.class).data().transactionalId();
      case TXN_OFFSET_COMMIT -> request.body(TxnOffsetCommitRequest.class).data().transactionalId();
      case END_TXN -> request.body(EndTxnRequest.class).data().transactionalId();
      default -> throw notNamed(request, ResourceType.TRANSACTIONAL_ID);
    };
  }

  private static IllegalStateException notNamed(Request request, ResourceType type) {
    return new IllegalStateException(request.apiKey().name + " does not name a single " + type);
  }
}
