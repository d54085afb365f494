package io.tidelog.handler.group;

import io.tidelog.coordinator.group.Groups;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData.DeleteShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterShareGroupOffsetsRequest;
import org.apache.kafka.common.requests.AlterShareGroupOffsetsResponse;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DeleteShareGroupOffsetsRequest;
import org.apache.kafka.common.requests.DescribeShareGroupOffsetsRequest;
import org.apache.kafka.common.requests.ShareGroupDescribeRequest;
import org.apache.kafka.common.requests.ShareGroupHeartbeatRequest;

/** The membership and the offsets of share groups. One object serves one request. */
record ShareGroupHandlers(
    Groups groups,
    MetadataCache cache,
    AccessControl access,
    Request request,
    Responder responder) {
  private static final int MAX_MEMBER_ID_CHARS = 36;
  private static final Errors DENIED = Errors.TOPIC_AUTHORIZATION_FAILED;

  void handle() {
    switch (request.apiKey()) {
      case SHARE_GROUP_HEARTBEAT -> heartbeat();
      case SHARE_GROUP_DESCRIBE -> describe();
      case DESCRIBE_SHARE_GROUP_OFFSETS -> describeOffsets();
      case ALTER_SHARE_GROUP_OFFSETS -> alterOffsets();
      case DELETE_SHARE_GROUP_OFFSETS -> deleteOffsets();
      default -> throw new IllegalArgumentException(request.apiKey().name);
    }
  }

  private void heartbeat() {
    ShareGroupHeartbeatRequestData wanted = request.body(ShareGroupHeartbeatRequest.class).data();
    if (wanted.memberId().isEmpty() || wanted.memberId().length() > MAX_MEMBER_ID_CHARS) {
      throw new InvalidRequestException(
          "A member id has 1 to " + MAX_MEMBER_ID_CHARS + " characters.");
    }
    if (wanted.subscribedTopicNames() != null
        && !new GroupAccess(access, request)
            .mayDescribeTopics(wanted.subscribedTopicNames().stream())) {
      responder.complete(new ShareGroupHeartbeatResponseData().setErrorCode(DENIED.code()));
      return;
    }
    responder.completeWhenDone(groups.shareHeartbeat(request, wanted));
  }

  private void describe() {
    ShareGroupDescribeRequestData wanted = request.body(ShareGroupDescribeRequest.class).data();
    GroupAccess client = new GroupAccess(access, request);
    GroupAccess.Split ids = client.split(Permission.DESCRIBE_GROUP, wanted.groupIds());
    responder.completeWhenDone(
        groups.describeShare(request, ids.allowed()),
        described -> {
          ShareGroupDescribeResponseData body = new ShareGroupDescribeResponseData();
          for (String id : ids.denied()) {
            body.groups().add(denial(id, Errors.GROUP_AUTHORIZATION_FAILED));
          }
          for (DescribedGroup group : described) {
            if (wanted.includeAuthorizedOperations() && group.errorCode() == Errors.NONE.code()) {
              group.setAuthorizedOperations(client.authorizedOperations(group.groupId()));
            }
            body.groups()
                .add(
                    client.mayDescribeTopics(assignedTopics(group))
                        ? group
                        : denial(group.groupId(), DENIED)
                            .setErrorMessage(
                                "The group uses a topic that the client may not describe."));
          }
          return body;
        });
  }

  private static Stream<String> assignedTopics(DescribedGroup group) {
    return group.members().stream()
        .flatMap(member -> member.assignment().topicPartitions().stream())
        .map(topic -> topic.topicName());
  }

  private static DescribedGroup denial(String groupId, Errors error) {
    return new DescribedGroup().setGroupId(groupId).setErrorCode(error.code());
  }

  private void describeOffsets() {
    List<CompletableFuture<DescribeShareGroupOffsetsResponseGroup>> all = new ArrayList<>();
    for (var group : request.body(DescribeShareGroupOffsetsRequest.class).groups()) {
      all.add(
          offsetsOf(group).exceptionally(failure -> failed(group, Errors.forException(failure))));
    }
    responder.completeWhenDone(
        CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new)),
        done ->
            new DescribeShareGroupOffsetsResponseData()
                .setGroups(all.stream().map(CompletableFuture::join).toList()));
  }

  private CompletableFuture<DescribeShareGroupOffsetsResponseGroup> offsetsOf(
      DescribeShareGroupOffsetsRequestGroup group) {
    if (!access.allows(request, Permission.DESCRIBE_GROUP, group.groupId())) {
      return CompletableFuture.completedFuture(failed(group, Errors.GROUP_AUTHORIZATION_FAILED));
    }
    if (group.topics() == null) {
      return groups
          .describeShareOffsets(request, group)
          .thenApply(found ->
              found.setTopics(
                  found.topics().stream()
                      .filter(topic -> mayDescribe(topic.topicName()))
                      .toList()));
    }
    Map<Boolean, List<DescribeShareGroupOffsetsRequestTopic>> byPermission =
        group.topics().stream()
            .collect(Collectors.partitioningBy(topic -> mayDescribe(topic.topicName())));
    CompletableFuture<DescribeShareGroupOffsetsResponseGroup> allowed =
        byPermission.get(true).isEmpty()
            ? CompletableFuture.completedFuture(
                new DescribeShareGroupOffsetsResponseGroup().setGroupId(group.groupId()))
            : groups.describeShareOffsets(
                request,
                new DescribeShareGroupOffsetsRequestGroup()
                    .setGroupId(group.groupId())
                    .setTopics(byPermission.get(true)));
    return allowed.thenApply(found ->
        found.errorCode() != Errors.NONE.code()
            ? found
            : found.setTopics(
                Stream.concat(
                        found.topics().stream(),
                        byPermission.get(false).stream().map(ShareGroupHandlers::denial))
                    .toList()));
  }

  private boolean mayDescribe(String topic) {
    return access.allows(request, Permission.DESCRIBE_TOPIC, topic);
  }

  private static DescribeShareGroupOffsetsResponseGroup failed(
      DescribeShareGroupOffsetsRequestGroup group, Errors error) {
    return DescribeShareGroupOffsetsRequest.getErrorDescribedGroup(group.groupId(), error);
  }

  private static DescribeShareGroupOffsetsResponseTopic denial(
      DescribeShareGroupOffsetsRequestTopic topic) {
    var denied = new DescribeShareGroupOffsetsResponseTopic().setTopicName(topic.topicName());
    for (int index : topic.partitions()) {
      denied
          .partitions()
          .add(
              new DescribeShareGroupOffsetsResponsePartition()
                  .setPartitionIndex(index)
                  .setStartOffset(-1)
                  .setLag(-1)
                  .setErrorCode(DENIED.code())
                  .setErrorMessage(DENIED.message()));
    }
    return denied;
  }

  private void alterOffsets() {
    AlterShareGroupOffsetsRequest body = request.body(AlterShareGroupOffsetsRequest.class);
    Map<String, Uuid> ids = cache.image().topics().topicNameToIdView();
    AlterShareGroupOffsetsResponse.Builder response = new AlterShareGroupOffsetsResponse.Builder();
    var allowed = new AlterShareGroupOffsetsRequestData().setGroupId(body.data().groupId());
    for (var topic : body.data().topics()) {
      String name = topic.topicName();
      boolean mayRead = access.allows(request, Permission.READ_TOPIC, name);
      if (mayRead && ids.containsKey(name)) {
        allowed.topics().add(topic.duplicate());
      } else {
        ApiError error = new ApiError(mayRead ? Errors.UNKNOWN_TOPIC_OR_PARTITION : DENIED);
        // Without permission a client does not learn the topic's id.
        topic
            .partitions()
            .forEach(each -> response.addPartition(name, each.partitionIndex(), Map.of(), error));
      }
    }
    responder.completeWhenDone(
        groups.alterShareOffsets(request, allowed),
        altered ->
            altered.errorCode() == Errors.NONE.code()
                ? response.merge(altered, ids).build().data()
                : body.getErrorResponse(0, altered.errorCode(), altered.errorMessage()).data());
  }

  private void deleteOffsets() {
    DeleteShareGroupOffsetsRequest body = request.body(DeleteShareGroupOffsetsRequest.class);
    var allowed = new DeleteShareGroupOffsetsRequestData().setGroupId(body.data().groupId());
    DeleteShareGroupOffsetsResponseData response = new DeleteShareGroupOffsetsResponseData();
    for (var topic : body.data().topics()) {
      if (access.allows(request, Permission.READ_TOPIC, topic.topicName())) {
        allowed.topics().add(topic);
      } else {
        response
            .responses()
            .add(
                new DeleteShareGroupOffsetsResponseTopic()
                    .setTopicName(topic.topicName())
                    .setErrorCode(DENIED.code())
                    .setErrorMessage(DENIED.message()));
      }
    }
    responder.completeWhenDone(
        groups.deleteShareOffsets(request, allowed),
        deleted -> {
          if (deleted.errorCode() != Errors.NONE.code()) {
            return body.getErrorResponse(0, deleted.errorCode(), deleted.errorMessage()).data();
          }
          response.responses().addAll(deleted.responses());
          return response;
        });
  }
}
