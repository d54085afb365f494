package io.tidelog.handler.admin;

import io.tidelog.controller.Controller;
import io.tidelog.handler.common.AdvertisedAddress;
import io.tidelog.handler.common.ForwardingHandler;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.protocol.BrokerFacts;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.storage.runtime.Scheduler.Lane;
import io.tidelog.storage.store.Surroundings;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.apache.kafka.clients.admin.EndpointType;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** The entry point of this package. */
public final class AdminApis {
  /** In a cluster the active controller serves these. */
  private static final List<ApiKeys> FORWARDED =
      List.of(
          ApiKeys.CREATE_TOPICS,
          ApiKeys.DESCRIBE_QUORUM,
          ApiKeys.UPDATE_FEATURES,
          ApiKeys.ELECT_LEADERS,
          ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
          ApiKeys.LIST_PARTITION_REASSIGNMENTS,
          ApiKeys.UNREGISTER_BROKER,
          ApiKeys.UNREGISTER_CONTROLLER,
          ApiKeys.ADD_RAFT_VOTER,
          ApiKeys.REMOVE_RAFT_VOTER,
          ApiKeys.CREATE_ACLS,
          ApiKeys.DELETE_ACLS);

  private AdminApis() {}

  /** The handlers that change topics, on a single node and on a controller of a cluster. */
  public static Map<ApiKeys, RequestHandler> topics(
      MetadataCache cache, TopicWriter writer, AccessControl access) {
    return Map.of(
        ApiKeys.CREATE_TOPICS, new CreateTopicsHandler(writer, access, cache.settings()),
        ApiKeys.CREATE_PARTITIONS, new CreatePartitionsHandler(cache, writer, access),
        ApiKeys.DELETE_TOPICS, new DeleteTopicsHandler(cache, writer, access));
  }

  /** The handlers of the ACL APIs, on a broker and on a controller. */
  public static Map<ApiKeys, RequestHandler> acls(
      MetadataCache cache, AccessControl access, Executor background) {
    RequestHandler acls =
        access.isEnforced()
            ? new AclHandler(
                cache,
                access.authorizer().orElseThrow(),
                access.isPlugin() ? Runnable::run : background)
            : AdminApis::rejectWithoutAuthorizer;
    return Map.of(
        ApiKeys.DESCRIBE_ACLS, acls, ApiKeys.CREATE_ACLS, acls, ApiKeys.DELETE_ACLS, acls);
  }

  /**
   * @param facts supplies the supported feature levels
   */
  public static Map<ApiKeys, RequestHandler> handlers(
      CombinedNode node, BrokerFacts facts, AdvertisedAddress address, Surroundings around) {
    Executor background = around.scheduler()::execute;
    MetadataCache cache = node.cache();
    AccessControl access = node.access();
    Map<ApiKeys, RequestHandler> handlers = new EnumMap<>(ApiKeys.class);

    handlers.put(ApiKeys.METADATA, new MetadataHandler(cache, node.autoCreator(), address, access));
    handlers.put(
        ApiKeys.DESCRIBE_TOPIC_PARTITIONS, new DescribeTopicPartitionsHandler(cache, access));
    handlers.put(ApiKeys.DELETE_RECORDS, new DeleteRecordsHandler(cache, background, access));

    handlers.put(
        ApiKeys.DESCRIBE_LOG_DIRS,
        new DescribeLogDirsHandler(cache, node.logDirs(), around.disk(), background));
    handlers.put(
        ApiKeys.ALTER_REPLICA_LOG_DIRS,
        new AlterReplicaLogDirsHandler(cache, node.logDirs(), background));

    handlers.put(
        ApiKeys.DESCRIBE_CLUSTER,
        new DescribeClusterHandler(cache, address, access, EndpointType.BROKER));
    handlers.putAll(acls(cache, access, around.scheduler().lane(Lane.REQUESTS)::execute));
    if (node.cluster().isPresent()) {
      RequestHandler forwarding = new ForwardingHandler(node.cluster().get());
      FORWARDED.forEach(api -> handlers.put(api, forwarding));
      handlers.put(
          ApiKeys.DELETE_TOPICS, new ForwardedDeletion(cache, node.cluster().get(), access));
      handlers.put(
          ApiKeys.CREATE_PARTITIONS, new ForwardedGrowth(cache, node.cluster().get(), access));
    } else {
      handlers.putAll(ofOwnController(node, facts, address, around.clock()));
    }
    return handlers;
  }

  private static Map<ApiKeys, RequestHandler> ofOwnController(
      CombinedNode node, BrokerFacts facts, AdvertisedAddress address, InstantSource clock) {
    MetadataCache cache = node.cache();
    Controller controller = node.controller();
    AccessControl access = node.access();
    NodeIdentity identity = cache.node();

    Map<ApiKeys, RequestHandler> handlers = new EnumMap<>(ApiKeys.class);
    handlers.putAll(topics(cache, new SingleNodeTopics(cache, controller), access));
    handlers.put(ApiKeys.DESCRIBE_QUORUM, new DescribeQuorumHandler(cache, address, clock));
    handlers.put(ApiKeys.UPDATE_FEATURES, new UpdateFeaturesHandler(controller, facts));
    handlers.put(ApiKeys.ELECT_LEADERS, new ElectLeadersHandler(cache));
    handlers.put(
        ApiKeys.ALTER_PARTITION_REASSIGNMENTS, new AlterPartitionReassignmentsHandler(cache));
    // One node never has a reassignment in progress.
    handlers.put(
        ApiKeys.LIST_PARTITION_REASSIGNMENTS,
        (request, responder) -> responder.complete(new ListPartitionReassignmentsResponseData()));
    handlers.putAll(new MembershipHandlers(identity.clusterId(), identity.nodeId()).handlers());
    return handlers;
  }

  private static void rejectWithoutAuthorizer(Request request, Responder responder) {
    responder.fail(
        Errors.SECURITY_DISABLED.exception(
            "No authorizer is configured on the broker. Set authorizer.class.name to use ACLs."));
  }
}
