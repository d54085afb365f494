package io.tidelog.handler.fetch;

import io.tidelog.protocol.Peer;
import io.tidelog.protocol.Request;
import io.tidelog.replica.Topic;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.resource.Resource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Which partitions the client of one Fetch request may read. It belongs to the request and not to
 * the session, because any client can name a session, and ACLs change while a session lives. A
 * delayed fetch asks again after a change of the ACLs. Confined to the request's event loop.
 */
final class FetchAccess {
  private static final Logger LOG = LoggerFactory.getLogger(FetchAccess.class);

  private final AccessControl access;
  private final Request request;
  private final boolean isFromFollower;
  private final Map<String, Errors> decisions = new HashMap<>();
  private long aclVersion;

  /** All that the decisions of the built-in authorizer depend on. */
  record Grounds(Peer connection, long aclVersion) {
    static final Grounds NONE = new Grounds(null, -1);
  }

  FetchAccess(AccessControl access, Request request) {
    this.access = access;
    this.request = request;
    FetchRequest fetch = request.body(FetchRequest.class);
    this.isFromFollower =
        fetch.isFromFollower()
            || (fetch.replicaId() == FetchRequest.FUTURE_LOCAL_REPLICA_ID
                && access.allowsQuietly(request, Permission.CLUSTER_ACTION));
  }

  Grounds grounds() {
    return new Grounds(request.peer(), access.aclVersion());
  }

  /** Whether the client may read all that was allowed earlier. A plugin must be asked again. */
  @SuppressWarnings("ReferenceEquality") // A connection keeps its principal and its address.
  boolean stillAllows(Grounds earlier) {
    return earlier.connection == request.peer()
        && earlier.aclVersion == access.aclVersion()
        && (isFromFollower
            ? check(Permission.CLUSTER_ACTION, Resource.CLUSTER_NAME) == Errors.NONE
            : !access.isPlugin());
  }

  /** NONE if the client may read the partition. */
  Errors check(FetchedPartition partition) {
    if (isFromFollower) {
      return check(Permission.CLUSTER_ACTION, Resource.CLUSTER_NAME);
    }
    Topic topic = partition.found().topic();
    if (topic != null) {
      return check(Permission.READ_TOPIC, topic.name());
    }
    // An unknown topic id has no name to authorize, and gets its own error.
    return request.version() >= FetchParams.FIRST_VERSION_WITH_TOPIC_IDS
        ? Errors.NONE
        : check(Permission.READ_TOPIC, partition.key().topic());
  }

  private Errors check(Permission permission, String resource) {
    long current = access.aclVersion();
    if (current != aclVersion) {
      aclVersion = current;
      decisions.clear();
    }
    return decisions.computeIfAbsent(resource, name -> ask(permission, name));
  }

  /** An exception must not leave the pass, which may already hold slices of other partitions. */
  private Errors ask(Permission permission, String resource) {
    try {
      return access.allows(request, permission, resource)
          ? Errors.NONE
          : Errors.TOPIC_AUTHORIZATION_FAILED;
    } catch (RuntimeException thrown) {
      LOG.error("The authorizer failed for {}", request, thrown);
      return Errors.UNKNOWN_SERVER_ERROR;
    }
  }
}
