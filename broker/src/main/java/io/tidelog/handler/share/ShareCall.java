package io.tidelog.handler.share;

import io.tidelog.handler.common.Brokers;
import io.tidelog.handler.common.PartitionLookup;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestFaults;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import io.tidelog.share.PartitionId;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.PartitionRegistration;

/** The partitions as the client of one request may see them. Confined to its event loop. */
final class ShareCall {
  private final Request request;
  private final MetadataCache cache;
  private final AccessControl access;
  private final Map<String, Errors> decisions = new HashMap<>();
  private final Map<Integer, Node> leaders = new TreeMap<>();
  private long aclVersion;

  ShareCall(Request request, MetadataCache cache, AccessControl access) {
    this.request = request;
    this.cache = cache;
    this.access = access;
  }

  Request request() {
    return request;
  }

  /** A fetch that waits asks again after a change of the ACLs. */
  PartitionLookup lookUp(PartitionId id) {
    PartitionLookup found = PartitionLookup.byId(cache, id.topicId(), id.index());
    if (found.topic() == null || !access.isEnforced()) {
      return found;
    }
    if (aclVersion != access.aclVersion()) {
      aclVersion = access.aclVersion();
      decisions.clear();
    }
    Errors denial = decisions.computeIfAbsent(found.topic().name(), this::authorize);
    return denial == Errors.NONE ? found : found.withError(denial);
  }

  /** An exception must not end a fetch that already holds records of other partitions. */
  private Errors authorize(String topic) {
    try {
      return access.allows(request, Permission.READ_TOPIC, topic)
          ? Errors.NONE
          : Errors.TOPIC_AUTHORIZATION_FAILED;
    } catch (RuntimeException thrown) {
      RequestFaults.failed(request, "failed in the authorizer", thrown);
      return Errors.UNKNOWN_SERVER_ERROR;
    }
  }

  /** The leader for the hint of an error response (KIP-951); null unless another broker leads. */
  PartitionRegistration leaderOf(PartitionId id) {
    PartitionRegistration state = Brokers.withLeader(cache.image(), id.topicId(), id.index());
    if (!Brokers.isOtherLeader(state, cache)) {
      return null;
    }
    Brokers.find(cache.image(), state.leader, request.listenerName())
        .ifPresent(node -> leaders.put(node.id(), node));
    return state;
  }

  /** The endpoints of the leaders that {@link #leaderOf} has returned. */
  Iterable<Node> leaders() {
    return leaders.values();
  }
}
