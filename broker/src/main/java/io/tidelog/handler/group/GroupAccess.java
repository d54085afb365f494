package io.tidelog.handler.group;

import io.tidelog.protocol.Request;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.resource.ResourceType;

/** The checks that several group APIs share, for the client of one request. */
record GroupAccess(AccessControl access, Request request) {
  /** The groups of a request, divided by a permission. */
  record Split(List<String> allowed, List<String> denied) {}

  Split split(Permission permission, List<String> groupIds) {
    Split split = new Split(new ArrayList<>(), new ArrayList<>());
    for (String id : groupIds) {
      (access.allows(request, permission, id) ? split.allowed : split.denied).add(id);
    }
    return split;
  }

  boolean mayDescribeTopics(Stream<String> topics) {
    return !access.isEnforced()
        || topics
            .distinct()
            .allMatch(topic -> access.allows(request, Permission.DESCRIBE_TOPIC, topic));
  }

  int authorizedOperations(String groupId) {
    return access.authorizedOperations(request, ResourceType.GROUP, groupId);
  }
}
