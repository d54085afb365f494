package io.tidelog.handler.group;

import io.tidelog.coordinator.group.Groups;
import io.tidelog.handler.common.ResponseBudget;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.TopicPartitions;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ConsumerGroupDescribeRequest;
import org.apache.kafka.common.requests.DeleteGroupsRequest;
import org.apache.kafka.common.requests.DescribeGroupsRequest;
import org.apache.kafka.common.requests.DescribeGroupsResponse;
import org.apache.kafka.common.requests.ListGroupsRequest;

/** DescribeGroups, ConsumerGroupDescribe, ListGroups and DeleteGroups. */
final class GroupAdminHandlers {
  private final Groups groups;
  private final MetadataCache cache;
  private final AccessControl access;

  GroupAdminHandlers(Groups groups, MetadataCache cache, AccessControl access) {
    this.groups = groups;
    this.cache = cache;
    this.access = access;
  }

  void describeClassic(Request request, Responder responder) {
    DescribeGroupsRequestData requested = request.body(DescribeGroupsRequest.class).data();
    GroupAccess client = new GroupAccess(access, request);
    GroupAccess.Split ids = client.split(Permission.DESCRIBE_GROUP, requested.groups());
    responder.completeWhenDone(
        groups.describeClassic(request, ids.allowed()),
        described -> {
          DescribeGroupsResponseData body = new DescribeGroupsResponseData();
          for (String id : ids.denied()) {
            body.groups()
                .add(DescribeGroupsResponse.groupError(id, Errors.GROUP_AUTHORIZATION_FAILED));
          }
          for (DescribeGroupsResponseData.DescribedGroup group : described) {
            if (requested.includeAuthorizedOperations()
                && group.errorCode() == Errors.NONE.code()) {
              group.setAuthorizedOperations(client.authorizedOperations(group.groupId()));
            }
            body.groups().add(group);
          }
          return body;
        });
  }

  void describeConsumer(Request request, Responder responder) {
    ConsumerGroupDescribeRequestData requested =
        request.body(ConsumerGroupDescribeRequest.class).data();
    GroupAccess client = new GroupAccess(access, request);
    GroupAccess.Split ids = client.split(Permission.DESCRIBE_GROUP, requested.groupIds());
    responder.completeWhenDone(
        groups.describeConsumer(request, ids.allowed()),
        described -> {
          ConsumerGroupDescribeResponseData body = new ConsumerGroupDescribeResponseData();
          for (String id : ids.denied()) {
            body.groups().add(denial(id, Errors.GROUP_AUTHORIZATION_FAILED));
          }
          for (DescribedGroup group : described) {
            if (requested.includeAuthorizedOperations()
                && group.errorCode() == Errors.NONE.code()) {
              group.setAuthorizedOperations(client.authorizedOperations(group.groupId()));
            }
            body.groups()
                .add(
                    client.mayDescribeTopics(assignedTopics(group))
                        ? group
                        : denial(group.groupId(), Errors.TOPIC_AUTHORIZATION_FAILED)
                            .setErrorMessage(
                                "The group uses a topic that the client may not describe."));
          }
          return body;
        });
  }

  private static Stream<String> assignedTopics(DescribedGroup group) {
    return group.members().stream()
        .flatMap(member -> Stream.of(member.assignment(), member.targetAssignment()))
        .flatMap(assignment -> assignment.topicPartitions().stream())
        .map(TopicPartitions::topicName);
  }

  private static DescribedGroup denial(String groupId, Errors error) {
    return new DescribedGroup().setGroupId(groupId).setErrorCode(error.code());
  }

  CompletableFuture<ListGroupsResponseData> list(Request request, ResponseBudget.Claim heap) {
    boolean seesAll = access.allowsQuietly(request, Permission.DESCRIBE_CLUSTER);
    Predicate<ListedGroup> isVisible =
        group ->
            seesAll || access.allowsQuietly(request, Permission.DESCRIBE_GROUP, group.groupId());
    // Kafka's coordinator collects all rows before it returns any.
    heap.add(ResponseBudget.ROW_BYTES * cache.limits().groups().used());
    return groups
        .list(request, request.body(ListGroupsRequest.class).data())
        .thenApply(listed -> {
          List<ListedGroup> visible = listed.groups().stream().filter(isVisible).toList();
          visible.forEach(group -> heap.add(ResponseBudget.encodingBytes(group.groupId())));
          return listed.setGroups(visible);
        });
  }

  void delete(Request request, Responder responder) {
    List<String> names =
        request.body(DeleteGroupsRequest.class).data().groupsNames().stream().distinct().toList();
    GroupAccess.Split ids = new GroupAccess(access, request).split(Permission.DELETE_GROUP, names);
    responder.completeWhenDone(
        groups.delete(request, ids.allowed()),
        results -> {
          for (String id : ids.denied()) {
            results.add(
                new DeletableGroupResult()
                    .setGroupId(id)
                    .setErrorCode(Errors.GROUP_AUTHORIZATION_FAILED.code()));
          }
          return new DeleteGroupsResponseData().setResults(results);
        });
  }
}
