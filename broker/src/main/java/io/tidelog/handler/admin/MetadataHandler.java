package io.tidelog.handler.admin;

import io.tidelog.handler.common.AdvertisedAddress;
import io.tidelog.handler.common.Brokers;
import io.tidelog.health.Survey;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.RequestQuota;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.AutoTopicCreator;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Metadata: describes the brokers and the requested topics.
 *
 * <p>A missing topic is created if the client and the settings allow it. The response normally
 * waits for the creation, which saves the client a retry. If the controller is busy or the topic
 * was just deleted, the response has UNKNOWN_TOPIC_OR_PARTITION and the creation continues in the
 * background, as it always does in Kafka.
 */
final class MetadataHandler implements RequestHandler {
  private static final short FIRST_VERSION_WITH_OPERATIONS = 8;
  private static final short LAST_VERSION_WITH_CLUSTER_OPERATIONS = 10;
  private static final short FIRST_VERSION_WITH_LOOKUP_BY_ID = 12;

  private final MetadataCache cache;
  private final AutoTopicCreator autoCreator;
  private final AdvertisedAddress address;
  private final AccessControl access;
  private final boolean isCluster;

  MetadataHandler(
      MetadataCache cache,
      AutoTopicCreator autoCreator,
      AdvertisedAddress address,
      AccessControl access) {
    this.cache = cache;
    this.autoCreator = autoCreator;
    this.address = address;
    this.access = access;
    this.isCluster = cache.settings().isCluster();
  }

  @Override
  public void handle(Request request, Responder responder) {
    MetadataRequest metadata = request.body(MetadataRequest.class);
    List<CompletableFuture<MetadataResponseTopic>> topics = findTopics(request, metadata);
    // Health may know no other broker.
    if (isCluster
        && topics.stream().anyMatch(this::hasDeposedLeader)
        && !Survey.CLIENT_ID.equals(request.clientId())) {
      request.closeAfterResponse();
      responder.closeConnection();
      return;
    }
    responder.completeWhenDone(
        CompletableFuture.allOf(topics.toArray(CompletableFuture[]::new)),
        done -> response(request, metadata, topics));
  }

  private List<CompletableFuture<MetadataResponseTopic>> findTopics(
      Request request, MetadataRequest metadata) {
    if (metadata.isAllTopics()) {
      return cache.all().stream()
          .filter(topic -> access.allowsQuietly(request, Permission.DESCRIBE_TOPIC, topic.name()))
          .map(topic -> done(describe(request, topic)))
          .toList();
    }
    checkTopics(metadata);
    Set<Uuid> ids = new LinkedHashSet<>(metadata.topicIds());
    ids.remove(Uuid.ZERO_UUID);
    if (!ids.isEmpty()) {
      return ids.stream().map(id -> done(byId(request, id))).toList();
    }
    // Read once: the creations of this request must not count as a busy controller.
    boolean isBusy = autoCreator.isBusy();
    List<CompletableFuture<MetadataResponseTopic>> topics = new ArrayList<>();
    for (String name : new LinkedHashSet<>(metadata.topics())) {
      topics.add(byName(request, name, metadata.allowAutoTopicCreation(), isBusy));
    }
    return topics;
  }

  private boolean hasDeposedLeader(CompletableFuture<MetadataResponseTopic> found) {
    return found.isDone()
        && cache.find(found.join().topicId()).filter(Topic::hasDeposedLeader).isPresent();
  }

  private static void checkTopics(MetadataRequest metadata) {
    if (metadata.version() >= FIRST_VERSION_WITH_LOOKUP_BY_ID) {
      return;
    }
    for (MetadataRequestTopic topic : metadata.data().topics()) {
      if (topic.name() == null) {
        throw new InvalidRequestException(
            "Topic name can not be null for version " + metadata.version());
      }
      if (!topic.topicId().equals(Uuid.ZERO_UUID)) {
        throw new InvalidRequestException(
            "Topic IDs are not supported in requests for version " + metadata.version());
      }
    }
  }

  private MetadataResponseTopic byId(Request request, Uuid id) {
    return cache
        .find(id)
        .map(topic ->
            access.allows(request, Permission.DESCRIBE_TOPIC, topic.name())
                ? describe(request, topic)
                : missing(null, Errors.TOPIC_AUTHORIZATION_FAILED).setTopicId(id))
        .orElseGet(() -> missing(null, Errors.UNKNOWN_TOPIC_ID).setTopicId(id));
  }

  private CompletableFuture<MetadataResponseTopic> byName(
      Request request, String name, boolean mayCreate, boolean isBusy) {
    if (name == null) {
      return done(missing("", Errors.INVALID_TOPIC_EXCEPTION));
    }
    if (!access.allows(request, Permission.DESCRIBE_TOPIC, name)) {
      return done(missing(name, Errors.TOPIC_AUTHORIZATION_FAILED));
    }
    Optional<Topic> existing = cache.find(name);
    if (existing.isPresent()) {
      return done(describe(request, existing.get()));
    }
    if (!mayCreate) {
      return done(missing(name, errorForMissing(name)));
    }
    if (!access.allowsQuietly(request, Permission.CREATE_IN_CLUSTER)) {
      if (!cache.settings().createsTopicsOnDemand()) {
        return done(missing(name, errorForMissing(name)));
      }
      if (!access.allows(request, Permission.CREATE_TOPIC, name)) {
        return done(
            missing(name, Errors.TOPIC_AUTHORIZATION_FAILED)
                .setIsInternal(org.apache.kafka.common.internals.Topic.isInternal(name)));
      }
    }
    boolean mayWait = !isBusy && !cache.wasRecentlyDeleted(name);
    CompletableFuture<Topic> creation =
        autoCreator.findOrCreate(name, RequestQuota.mutationsOf(request));
    if (!mayWait && !creation.isCompletedExceptionally()) {
      return done(missing(name, Errors.UNKNOWN_TOPIC_OR_PARTITION));
    }
    return creation.handle((topic, failure) ->
        failure == null
            ? describe(request, topic)
            : missing(name, Errors.forException(Errors.maybeUnwrapException(failure))));
  }

  /** The error for a topic that does not exist: its name is either invalid or unknown. */
  static Errors errorForMissing(String name) {
    return org.apache.kafka.common.internals.Topic.isValid(name)
        ? Errors.UNKNOWN_TOPIC_OR_PARTITION
        : Errors.INVALID_TOPIC_EXCEPTION;
  }

  private MetadataResponseData response(
      Request request,
      MetadataRequest metadata,
      List<CompletableFuture<MetadataResponseTopic>> topics) {
    MetadataResponseData response =
        new MetadataResponseData().setClusterId(cache.node().clusterId());
    addBrokers(request, response);
    List<MetadataResponseTopic> nameless = new ArrayList<>(0);
    for (CompletableFuture<MetadataResponseTopic> found : topics) {
      MetadataResponseTopic topic = found.join();
      if (topic.name() == null) {
        // The name is the collection's key, and equal keys take cubic time to add.
        nameless.add(topic.setName(topic.topicId().toString()));
      }
      response.topics().add(topic);
    }
    nameless.forEach(topic -> topic.setName(null));
    if (metadata.version() >= FIRST_VERSION_WITH_OPERATIONS) {
      if (metadata.data().includeTopicAuthorizedOperations()) {
        for (MetadataResponseTopic topic : response.topics()) {
          if (topic.name() != null
              && topic.errorCode() != Errors.TOPIC_AUTHORIZATION_FAILED.code()) {
            topic.setTopicAuthorizedOperations(
                access.authorizedOperations(request, ResourceType.TOPIC, topic.name()));
          }
        }
      }
      if (metadata.data().includeClusterAuthorizedOperations()
          && metadata.version() <= LAST_VERSION_WITH_CLUSTER_OPERATIONS) {
        response.setClusterAuthorizedOperations(access.clusterOperations(request));
      }
    }
    return response;
  }

  private void addBrokers(Request request, MetadataResponseData response) {
    int nodeId = cache.node().nodeId();
    if (isCluster) {
      List<Node> alive = Brokers.alive(cache.image(), request.listenerName());
      response.setControllerId(ClusterView.controllerId(alive, nodeId));
      for (Node node : alive) {
        response.brokers().add(broker(node.id(), node.host(), node.port()).setRack(node.rack()));
      }
    } else {
      InetSocketAddress own = address.of(request.peer());
      response.setControllerId(nodeId);
      response.brokers().add(broker(nodeId, own.getHostString(), own.getPort()));
    }
  }

  private static MetadataResponseBroker broker(int id, String host, int port) {
    return new MetadataResponseBroker().setNodeId(id).setHost(host).setPort(port);
  }

  /** A single node is the leader and the only replica of every partition. */
  private MetadataResponseTopic describe(Request request, Topic topic) {
    ClusterView cluster = isCluster ? new ClusterView(cache.image(), request.listenerName()) : null;
    int nodeId = cache.node().nodeId();
    List<Integer> replicas = List.of(nodeId);
    List<MetadataResponsePartition> partitions = new ArrayList<>(topic.partitionCount());
    for (Partition partition : topic.partitions()) {
      partitions.add(
          cluster != null
              ? cluster.metadata(partition.index(), partition.state(), request.version())
              : new MetadataResponsePartition()
                  .setPartitionIndex(partition.index())
                  .setLeaderId(nodeId)
                  .setLeaderEpoch(partition.leaderEpoch())
                  .setReplicaNodes(replicas)
                  .setIsrNodes(replicas));
    }
    return new MetadataResponseTopic()
        .setName(topic.name())
        .setTopicId(topic.id())
        .setIsInternal(topic.isInternal())
        .setPartitions(partitions);
  }

  private static MetadataResponseTopic missing(String name, Errors error) {
    return new MetadataResponseTopic().setName(name).setErrorCode(error.code());
  }

  private static CompletableFuture<MetadataResponseTopic> done(MetadataResponseTopic topic) {
    return CompletableFuture.completedFuture(topic);
  }
}
