package io.tidelog.handler.group;

import static org.apache.kafka.common.internals.Topic.GROUP_METADATA_TOPIC_NAME;
import static org.apache.kafka.common.internals.Topic.TRANSACTION_STATE_TOPIC_NAME;

import io.tidelog.coordinator.LazyCoordinator;
import io.tidelog.coordinator.group.Groups;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.handler.common.AdvertisedAddress;
import io.tidelog.handler.common.Brokers;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Topic;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.server.share.SharePartitionKey;

/**
 * FindCoordinator: a single node coordinates every group and transaction. The first request waits
 * until the coordinator has started, so the client need not retry. In a cluster the coordinator is
 * the leader of the key's partition of the internal topic.
 *
 * <p>A key of type SHARE names a share partition, and only brokers ask for it.
 */
final class FindCoordinatorHandler implements RequestHandler {
  private static final int FIRST_VERSION_WITH_KEYS = 4;
  private static final int FIRST_VERSION_WITH_SHARE = 6;
  private static final int NO_NODE = -1;
  private static final List<String> STATE_TOPICS =
      List.of(GROUP_METADATA_TOPIC_NAME, TRANSACTION_STATE_TOPIC_NAME);

  private final Groups groups;
  private final Transactions transactions;
  private final MetadataCache cache;
  private final boolean isInCluster;
  private final int nodeId;
  private final AdvertisedAddress address;
  private final AccessControl access;

  FindCoordinatorHandler(
      Groups groups,
      Transactions transactions,
      MetadataCache cache,
      AdvertisedAddress address,
      AccessControl access) {
    this.groups = groups;
    this.transactions = transactions;
    this.cache = cache;
    this.isInCluster = cache.settings().isCluster();
    this.nodeId = cache.node().nodeId();
    this.address = address;
    this.access = access;
  }

  @Override
  public void handle(Request request, Responder responder) {
    FindCoordinatorRequestData requested = request.body(FindCoordinatorRequest.class).data();
    byte type = requested.keyType();
    if (type < CoordinatorType.GROUP.id() || type > CoordinatorType.SHARE.id()) {
      String message = "Coordinators of type " + type + " are not supported by this broker.";
      responder.complete(response(request, key -> withoutNode(Errors.INVALID_REQUEST, message)));
      return;
    }
    List<String> keys =
        request.version() >= FIRST_VERSION_WITH_KEYS
            ? requested.coordinatorKeys()
            : List.of(requested.key());
    Map<String, Coordinator> rejected = new HashMap<>();
    for (String key : new HashSet<>(keys)) {
      rejection(request, CoordinatorType.forId(type), key).ifPresent(why -> rejected.put(key, why));
    }
    if (rejected.keySet().containsAll(keys)) {
      // A client without permission must not cause the creation of the coordinator's topic.
      responder.complete(response(request, rejected::get));
      return;
    }
    if (isInCluster
        && STATE_TOPICS.stream()
            .flatMap(name -> cache.find(name).stream())
            .anyMatch(Topic::hasDeposedLeader)) {
      request.closeAfterResponse();
      responder.closeConnection();
      return;
    }
    responder.completeWhenDone(
        coordinators(request, CoordinatorType.forId(type))
            .exceptionally(failure -> key -> unavailable(failure)),
        found ->
            response(
                request, key -> rejected.containsKey(key) ? rejected.get(key) : found.apply(key)));
  }

  private Optional<Coordinator> rejection(Request request, CoordinatorType type, String key) {
    if (type == CoordinatorType.SHARE) {
      return request.version() < FIRST_VERSION_WITH_SHARE
          ? Optional.of(
              withoutNode(
                  Errors.INVALID_REQUEST, "Share groups need version 6 of FindCoordinator."))
          : denial(request, Permission.CLUSTER_ACTION, Resource.CLUSTER_NAME)
              .or(() -> invalidShareKey(key));
    }
    return denial(
        request,
        type == CoordinatorType.GROUP
            ? Permission.DESCRIBE_GROUP
            : Permission.DESCRIBE_TRANSACTIONAL_ID,
        key);
  }

  private Optional<Coordinator> denial(Request request, Permission permission, String resource) {
    return access.allows(request, permission, resource)
        ? Optional.empty()
        : Optional.of(withoutNode(permission.error(), permission.error().message()));
  }

  private static Optional<Coordinator> invalidShareKey(String key) {
    try {
      SharePartitionKey.validate(key);
      return Optional.empty();
    } catch (IllegalArgumentException invalid) {
      return Optional.of(
          withoutNode(
              Errors.INVALID_REQUEST, "The key of a share partition is GROUP:TOPIC_ID:PARTITION."));
    }
  }

  private CompletableFuture<Function<String, Coordinator>> coordinators(
      Request request, CoordinatorType type) {
    if (isInCluster) {
      CompletableFuture<Topic> state =
          switch (type) {
            case GROUP -> groups.topic();
            case TRANSACTION -> transactions.topic();
            case SHARE -> groups.shareServices().topic();
          };
      return state.thenApply(topic -> key -> leader(request, topic, key));
    }
    CompletableFuture<?> ready =
        switch (type) {
          case GROUP -> groups.ready();
          case TRANSACTION -> transactions.ready();
          case SHARE -> groups.shareServices().ready();
        };
    return ready.thenApply(done -> key -> thisBroker(request));
  }

  private Coordinator leader(Request request, Topic topic, String key) {
    int index = LazyCoordinator.partitionFor(key, topic.partitionCount());
    int leaderId = topic.partitions().get(index).state().leader;
    return Brokers.find(cache.image(), leaderId, request.listenerName())
        .map(node ->
            new Coordinator().setNodeId(node.id()).setHost(node.host()).setPort(node.port()))
        .orElseGet(() ->
            withoutNode(
                Errors.COORDINATOR_NOT_AVAILABLE,
                "%s-%d has no leader with listener %s."
                    .formatted(topic.name(), index, request.listenerName())));
  }

  private Coordinator thisBroker(Request request) {
    InetSocketAddress advertised = address.of(request.peer());
    return new Coordinator()
        .setNodeId(nodeId)
        .setHost(advertised.getHostString())
        .setPort(advertised.getPort());
  }

  private static Coordinator unavailable(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return withoutNode(Errors.COORDINATOR_NOT_AVAILABLE, cause.getMessage());
  }

  private static Coordinator withoutNode(Errors error, String message) {
    return new Coordinator()
        .setErrorCode(error.code())
        .setErrorMessage(message)
        .setNodeId(NO_NODE)
        .setHost("")
        .setPort(NO_NODE);
  }

  private static FindCoordinatorResponseData response(
      Request request, Function<String, Coordinator> ofKey) {
    FindCoordinatorRequestData requested = request.body(FindCoordinatorRequest.class).data();
    if (request.version() >= FIRST_VERSION_WITH_KEYS) {
      List<Coordinator> all =
          requested.coordinatorKeys().stream()
              .map(key -> ofKey.apply(key).duplicate().setKey(key))
              .toList();
      return new FindCoordinatorResponseData().setCoordinators(all);
    }
    Coordinator coordinator = ofKey.apply(requested.key());
    return new FindCoordinatorResponseData()
        .setErrorCode(coordinator.errorCode())
        .setErrorMessage(coordinator.errorMessage())
        .setNodeId(coordinator.nodeId())
        .setHost(coordinator.host())
        .setPort(coordinator.port());
  }
}
