package io.tidelog.handler.config;

import io.tidelog.config.ServerSettings;
import io.tidelog.protocol.Request;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.resource.Resource;

/**
 * Checks that the client of a request may describe or alter the configs of a resource. Topics and
 * groups have their own permissions; everything else belongs to the cluster.
 */
record ConfigAccess(AccessControl access, Request request) {
  /** Throws the authorization exception of the resource's type if the client may not. */
  void requireDescribe(ConfigResource resource) {
    switch (resource.type()) {
      case TOPIC -> require(Permission.DESCRIBE_TOPIC_CONFIGS, resource.name());
      case GROUP -> require(Permission.DESCRIBE_GROUP_CONFIGS, resource.name());
      default -> require(Permission.DESCRIBE_CLUSTER_CONFIGS, Resource.CLUSTER_NAME);
    }
  }

  /** Throws the authorization exception of the resource's type if the client may not. */
  void requireAlter(ConfigResource resource) {
    switch (resource.type()) {
      case TOPIC -> require(Permission.ALTER_TOPIC_CONFIGS, resource.name());
      case GROUP -> require(Permission.ALTER_GROUP_CONFIGS, resource.name());
      default -> require(Permission.ALTER_CLUSTER_CONFIGS, Resource.CLUSTER_NAME);
    }
  }

  /** As in Kafka, a controller listener asks for another permission than a broker listener. */
  void requireAlterLoggers(ServerSettings settings) {
    require(
        settings.isControllerListener(request.listenerName())
            ? Permission.CLUSTER_ACTION
            : Permission.ALTER_CLUSTER_CONFIGS,
        Resource.CLUSTER_NAME);
  }

  private void require(Permission permission, String name) {
    if (!access.allows(request, permission, name)) {
      throw permission.error().exception();
    }
  }
}
