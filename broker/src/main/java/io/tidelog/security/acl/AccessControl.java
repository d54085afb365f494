package io.tidelog.security.acl;

import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import java.util.Optional;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Decides what the client of a request may do. A handler may ask only for the permissions that
 * {@link ApiRules} declares for its API. Thread-safe.
 */
public interface AccessControl {
  /** A broker without an authorizer: every client may do everything. */
  @SuppressWarnings("ClassInitializationDeadlock") // Nothing else refers to NoAuthorizer.
  AccessControl OPEN = new NoAuthorizer();

  /** Whether there is an authorizer. */
  boolean isEnforced();

  /** Whether the authorizer is a plugin, which may block. Handlers then run on its threads. */
  default boolean isPlugin() {
    return false;
  }

  /** Keeps the decisions of a plugin off the event loop. Without one, it returns the handler. */
  default RequestHandler host(RequestHandler handler) {
    return handler;
  }

  /** Whether the client has the permission on the resource. A denial goes to the audit log. */
  boolean allows(Request request, Permission permission, String resource);

  /** {@link #allows(Request, Permission, String)} for a permission on the cluster. */
  default boolean allows(Request request, Permission onCluster) {
    return allows(request, onCluster, Resource.CLUSTER_NAME);
  }

  /**
   * Like {@link #allows(Request, Permission, String)}, but a denial is not logged. Use it to filter
   * a listing, or where another permission would do as well.
   */
  boolean allowsQuietly(Request request, Permission permission, String resource);

  /** {@link #allowsQuietly(Request, Permission, String)} for a permission on the cluster. */
  default boolean allowsQuietly(Request request, Permission onCluster) {
    return allowsQuietly(request, onCluster, Resource.CLUSTER_NAME);
  }

  /** Whether the client has the permission on any resource. A denial goes to the audit log. */
  boolean allowsAny(Request request, Permission permission);

  /** The bit set for the authorized-operations field of a topic, a group or the cluster. */
  int authorizedOperations(Request request, ResourceType type, String resource);

  /** The authorized operations on the cluster; none for a client that may not describe it. */
  default int clusterOperations(Request request) {
    return allows(request, Permission.DESCRIBE_CLUSTER)
        ? authorizedOperations(request, ResourceType.CLUSTER, Resource.CLUSTER_NAME)
        : 0;
  }

  /** A number that changes with every change of the ACLs. */
  long aclVersion();

  /** The authorizer; empty if none is configured. */
  Optional<ConfiguredAuthorizer> authorizer();
}
