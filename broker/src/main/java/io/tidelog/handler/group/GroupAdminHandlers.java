package io.tidelog.handler.group;

import io.tidelog.coordinator.group.Groups;
import io.tidelog.handler.common.AllOperations;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import java.util.List;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ConsumerGroupDescribeRequest;
import org.apache.kafka.common.requests.DeleteGroupsRequest;
import org.apache.kafka.common.requests.DescribeGroupsRequest;
import org.apache.kafka.common.requests.ListGroupsRequest;

/** DescribeGroups, ConsumerGroupDescribe, ListGroups and DeleteGroups. */
final class GroupAdminHandlers {
  private final Groups groups;

  GroupAdminHandlers(Groups groups) {
    this.groups = groups;
  }

  void describeClassic(Request request, Responder responder) {
    DescribeGroupsRequestData requested = request.body(DescribeGroupsRequest.class).data();
    responder.completeWhenDone(
        groups.describeClassic(request, requested.groups()),
        described -> {
          if (requested.includeAuthorizedOperations()) {
            described.stream()
                .filter(group -> group.errorCode() == Errors.NONE.code())
                .forEach(group -> group.setAuthorizedOperations(AllOperations.ON_GROUP));
          }
          return new DescribeGroupsResponseData().setGroups(described);
        });
  }

  void describeConsumer(Request request, Responder responder) {
    ConsumerGroupDescribeRequestData requested =
        request.body(ConsumerGroupDescribeRequest.class).data();
    responder.completeWhenDone(
        groups.describeConsumer(request, requested.groupIds()),
        described -> {
          if (requested.includeAuthorizedOperations()) {
            described.stream()
                .filter(group -> group.errorCode() == Errors.NONE.code())
                .forEach(group -> group.setAuthorizedOperations(AllOperations.ON_GROUP));
          }
          return new ConsumerGroupDescribeResponseData().setGroups(described);
        });
  }

  void list(Request request, Responder responder) {
    responder.completeWhenDone(groups.list(request, request.body(ListGroupsRequest.class).data()));
  }

  void delete(Request request, Responder responder) {
    List<String> names =
        request.body(DeleteGroupsRequest.class).data().groupsNames().stream().distinct().toList();
    responder.completeWhenDone(
        groups.delete(request, names),
        results -> new DeleteGroupsResponseData().setResults(results));
  }
}
