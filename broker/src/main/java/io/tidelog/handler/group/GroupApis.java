package io.tidelog.handler.group;

import io.tidelog.coordinator.group.GroupSettings;
import io.tidelog.coordinator.group.Groups;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.handler.common.AdvertisedAddress;
import io.tidelog.handler.common.ResponseBudget;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import java.util.EnumMap;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.server.common.GroupVersion;
import org.apache.kafka.server.common.ShareVersion;
import org.apache.kafka.server.common.StreamsVersion;

/** The entry point of this package. */
public final class GroupApis {
  private GroupApis() {}

  /**
   * @param settings decides whether the consumer (KIP-848) and Streams (KIP-1071) protocols are
   *     supported
   */
  public static Map<ApiKeys, RequestHandler> handlers(
      CombinedNode node,
      Groups groups,
      Transactions transactions,
      GroupSettings settings,
      AdvertisedAddress address,
      ResponseBudget responses) {
    MetadataCache cache = node.cache();
    AccessControl access = node.access();
    GroupMembershipHandlers members = new GroupMembershipHandlers(groups, cache, access);
    GroupAdminHandlers admin = new GroupAdminHandlers(groups, cache, access);
    Map<ApiKeys, RequestHandler> handlers = new EnumMap<>(ApiKeys.class);
    handlers.put(
        ApiKeys.FIND_COORDINATOR,
        new FindCoordinatorHandler(groups, transactions, cache, address, access));
    handlers.put(ApiKeys.JOIN_GROUP, members::join);
    handlers.put(ApiKeys.SYNC_GROUP, members::sync);
    handlers.put(ApiKeys.HEARTBEAT, members::heartbeat);
    handlers.put(ApiKeys.LEAVE_GROUP, members::leave);
    handlers.put(ApiKeys.OFFSET_COMMIT, new OffsetCommitHandler(groups, cache, access));
    handlers.put(
        ApiKeys.OFFSET_FETCH,
        responses.handler(new OffsetFetchHandler(groups, cache, access)::fetch));
    handlers.put(ApiKeys.OFFSET_DELETE, new OffsetDeleteHandler(groups, cache, access));
    handlers.put(ApiKeys.DESCRIBE_GROUPS, admin::describeClassic);
    handlers.put(ApiKeys.LIST_GROUPS, responses.handler(admin::list));
    handlers.put(ApiKeys.DELETE_GROUPS, admin::delete);
    FeatureGate consumerGate =
        new FeatureGate(cache, GroupVersion.FEATURE_NAME, settings.offersConsumerProtocol());
    handlers.put(ApiKeys.CONSUMER_GROUP_HEARTBEAT, consumerGate.before(members::consumerHeartbeat));
    handlers.put(ApiKeys.CONSUMER_GROUP_DESCRIBE, consumerGate.before(admin::describeConsumer));
    FeatureGate streamsGate =
        new FeatureGate(cache, StreamsVersion.FEATURE_NAME, settings.offersStreamsProtocol());
    StreamsGroupHandlers streams = new StreamsGroupHandlers(groups, node.control(), access);
    handlers.put(ApiKeys.STREAMS_GROUP_HEARTBEAT, streamsGate.before(streams.heartbeat()));
    handlers.put(ApiKeys.STREAMS_GROUP_DESCRIBE, streamsGate.before(streams.description()));
    handlers.put(
        ApiKeys.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE,
        streamsGate.before(streams.topologyUpdate()));
    addShareGroups(handlers, groups, cache, access);
    return handlers;
  }

  /** As in Kafka, only share.version turns them on, and it does not apply to the stored state. */
  private static void addShareGroups(
      Map<ApiKeys, RequestHandler> handlers,
      Groups groups,
      MetadataCache cache,
      AccessControl access) {
    RequestHandler forClients =
        new FeatureGate(cache, ShareVersion.FEATURE_NAME, /* isEnabled= */ true)
            .before((request, responder) ->
                new ShareGroupHandlers(groups, cache, access, request, responder).handle());
    handlers.put(ApiKeys.SHARE_GROUP_HEARTBEAT, forClients);
    handlers.put(ApiKeys.SHARE_GROUP_DESCRIBE, forClients);
    handlers.put(ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS, forClients);
    handlers.put(ApiKeys.ALTER_SHARE_GROUP_OFFSETS, forClients);
    handlers.put(ApiKeys.DELETE_SHARE_GROUP_OFFSETS, forClients);
    RequestHandler forBrokers = new ShareStateHandler(groups.shareServices());
    handlers.put(ApiKeys.INITIALIZE_SHARE_GROUP_STATE, forBrokers);
    handlers.put(ApiKeys.READ_SHARE_GROUP_STATE, forBrokers);
    handlers.put(ApiKeys.WRITE_SHARE_GROUP_STATE, forBrokers);
    handlers.put(ApiKeys.DELETE_SHARE_GROUP_STATE, forBrokers);
    handlers.put(ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY, forBrokers);
  }
}
