package io.tidelog.cluster.broker;

import io.tidelog.cluster.net.ControllerChannel;
import io.tidelog.cluster.net.NodeContext;
import io.tidelog.cluster.net.RaiseEpochsTag;
import io.tidelog.cluster.net.Sender;
import io.tidelog.cluster.raft.MetadataSource;
import io.tidelog.config.ConfigEdit;
import io.tidelog.config.ConfigLookup;
import io.tidelog.controller.ClusterControl;
import io.tidelog.controller.ConfigAlteration;
import io.tidelog.controller.Controller;
import io.tidelog.controller.CreatedTopic;
import io.tidelog.controller.NewTopic;
import io.tidelog.controller.Outcome;
import io.tidelog.controller.ProducerIds;
import io.tidelog.protocol.Request;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.ReplicaManager;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.store.LogStore;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.message.AllocateProducerIdsRequestData;
import org.apache.kafka.common.message.AllocateProducerIdsResponseData;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AllocateProducerIdsRequest;
import org.apache.kafka.common.requests.AllocateProducerIdsResponse;
import org.apache.kafka.common.requests.AlterPartitionRequest;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.server.common.TopicIdPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The control plane of a broker in a KRaft cluster. */
public final class KraftControl implements ClusterControl {
  private static final Logger LOG = LoggerFactory.getLogger(KraftControl.class);

  private static final int BROKER_REQUEST_MS = 30_000;
  private static final long PRODUCER_IDS_MS = 5000;
  private static final long ASSIGNMENT_MS = 5000;
  private static final long MAX_HANDOVER_MS = 30_000;

  /** A handover ends after this time without a controller, as when the whole cluster stops. */
  private static final long HANDOVER_SILENCE_MS = 3000;

  private static final long HANDOVER_POLL_MS = 50;

  /** The longest that a slow follower delays a handover. */
  private static final long MAX_DRAIN_MS = 500;

  private final NodeContext context;
  private final MetadataSource raft;
  private final MetadataFeed feed;
  private final ControllerChannel heartbeats;
  private final ControllerChannel changes;
  private final Forwarder forwarder;
  private final BrokerLifecycle lifecycle;
  private final IsrProposals proposals;
  private final TopicCreator topics;
  private final ProducerIds producerIds = new ProducerIds(this::reserveProducerIds);
  private final ConfigAlteration configs;

  /** Guarded by itself, like the flag. */
  private final Map<String, Sender> toBrokers = new HashMap<>();

  private boolean isClosed;
  private volatile DirectoryAssignments directories;
  private volatile Optional<ReplicaManager> replicas = Optional.empty();
  private volatile Runnable whileCutOff = () -> {};

  /** Completes when the controller knows the directories of the replicas that startup found. */
  private CompletableFuture<Void> assigned;

  public KraftControl(NodeContext context, MetadataSource raft) {
    this.context = context;
    this.raft = raft;
    feed = new MetadataFeed(context);
    // A controller serves a connection's requests in order, and no request may delay a heartbeat.
    // A broker that is fenced without hearing of it would acknowledge records that are lost.
    heartbeats = ControllerChannel.searching(context, "heartbeats", raft::possibleLeaders);
    changes = new ControllerChannel(context, "partition-changes", raft::leader);
    forwarder = new Forwarder(context, raft, feed);
    lifecycle = new BrokerLifecycle(context, heartbeats, feed);
    proposals = new IsrProposals(context, changes, lifecycle::epoch);
    topics = new TopicCreator(context, forwarder);
    configs =
        new ConfigAlteration(new ConfigLookup(context.settings().explicit(), context.nodeId()));
    raft.publishTo(feed);
  }

  /** Completes with the first image that has caught up with the quorum. */
  public CompletableFuture<MetadataImage> caughtUp() {
    return feed.when(image -> !image.features().isEmpty());
  }

  /**
   * Makes one attempt to register.
   *
   * @param previousEpoch the epoch at the last clean shutdown; -1 if records may have been lost
   */
  public CompletableFuture<Errors> register(List<Uuid> directoryIds, long previousEpoch) {
    return lifecycle.register(directoryIds, previousEpoch);
  }

  /**
   * Completes when the metadata holds this registration. Older metadata may still list the broker
   * as a leader, although it has lost records.
   */
  public CompletableFuture<MetadataImage> registered() {
    return feed.when(image -> image.cluster().brokerEpoch(context.nodeId()) == brokerEpoch());
  }

  /** Returns the current image, and keeps the changes after it for {@link #publishTo}. */
  public MetadataImage holdMetadata() {
    return feed.hold();
  }

  /** Applies the changes since {@link #holdMetadata}, and all later ones. */
  public void publishTo(CombinedNode node, LogStore store) {
    replicas = node.replicas();
    feed.publishTo(replicas.orElseThrow()::publish);
    directories = new DirectoryAssignments(new Directories(), node.cache(), store);
    assigned = directories.start();
    lifecycle.reportDisksWith(
        new DiskHandOver(context, raft, feed, node.cache(), store.health().pendingWrites()));
    lifecycle.reportFailuresTo(
        new CutOffWatch(context, raft, node.cache(), () -> whileCutOff.run())::heartbeatFailed);
    store.health().addListener(this::reportOffline);
  }

  private void reportOffline(Path directory) {
    if (!feed.current().features().metadataVersionOrThrow().isDirectoryAssignmentSupported()) {
      context
          .host()
          .fail(
              directory
                  + " is offline, and below metadata.version 3.7 the controller cannot move its partitions.",
              null);
      return;
    }
    // One that was offline at startup has no known id, and is not registered.
    Uuid id = context.identity().directoryIds().get(directory);
    if (id != null) {
      lifecycle.reportOffline(id);
    }
  }

  private final class Directories implements DirectoryHost {
    @Override
    public long brokerEpoch() {
      return lifecycle.epoch();
    }

    @Override
    public void after(long delayMs, Runnable task) {
      context.after(delayMs, task);
    }

    @Override
    public CompletableFuture<AbstractResponse> send(AbstractRequest.Builder<?> request) {
      return changes.send(request, ASSIGNMENT_MS);
    }
  }

  /** No change is applied after this returns. */
  public void stopPublishing() {
    feed.stop();
  }

  /** Asks to be unfenced. The future completes when this broker's metadata shows that. */
  public CompletableFuture<?> unfence() {
    assigned.thenRun(() -> context.after(0, lifecycle::askToUnfence));
    return feed.when(image -> !isFencedIn(image))
        .thenCombine(lifecycle.unfenced(), (image, done) -> image);
  }

  private boolean isFencedIn(MetadataImage image) {
    BrokerRegistration registration = image.cluster().broker(context.nodeId());
    return registration == null || registration.fenced();
  }

  /** The controlled shutdown. It returns when this broker leads no partition, or gives up. */
  public void handOver() {
    // Without a controller there will be no next leader to send producers to.
    if (!lifecycle.missesHeartbeats()) {
      replicas.ifPresent(this::drain);
    }
    long startMs = context.time().hiResClockMs();
    CompletableFuture<?> allowed = lifecycle.askToShutDown();
    CompletableFuture<?> applied = allowed.thenCompose(unused -> feed.when(this::isFencedIn));
    while (!context.host().fault().isDone()) {
      try {
        CompletableFuture<?> done = raft.isStalled() ? allowed : applied;
        context.around().platform().await(done, HANDOVER_POLL_MS);
        LOG.info("Broker {} has handed over its partitions", context.nodeId());
        return;
      } catch (TimeoutException | ExecutionException notYet) {
        long waitedMs = context.time().hiResClockMs() - startMs;
        if (waitedMs > MAX_HANDOVER_MS || isQuorumGone()) {
          LOG.warn(
              "Broker {} stops without handing over its partitions: the controller did not confirm that in time",
              context.nodeId());
          return;
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }

  /** Heartbeats alone do not show that: the one that moves all partitions can take long. */
  private boolean isQuorumGone() {
    return lifecycle.silenceMs() > HANDOVER_SILENCE_MS + lifecycle.intervalMs()
        && !raft.heardFromQuorumWithin(HANDOVER_SILENCE_MS);
  }

  private void drain(ReplicaManager local) {
    try {
      context.around().platform().await(local.drainLeaders(), MAX_DRAIN_MS);
    } catch (TimeoutException | ExecutionException e) {
      LOG.debug(
          "Broker {} hands over partitions that have uncommitted records", context.nodeId(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * The controller authorizes forwarded requests, so an authorizer here alone does not protect
   * them.
   */
  public void warnIfControllerHasNoAuthorizer() {
    AclBindingFilter none =
        new AclBindingFilter(
            new ResourcePatternFilter(ResourceType.CLUSTER, "none", PatternType.LITERAL),
            AccessControlEntryFilter.ANY);
    sendToController(new DescribeAclsRequest.Builder(none))
        .thenAccept(response -> {
          if (response.errorCounts().containsKey(Errors.SECURITY_DISABLED)) {
            LOG.warn(
                "This broker has an authorizer, but the active controller has none, so any client can create and delete topics. Set authorizer.class.name on the controllers too.");
          }
        });
  }

  @Override
  public long brokerEpoch() {
    return lifecycle.epoch();
  }

  @Override
  public boolean isFenced() {
    return lifecycle.isFenced();
  }

  @Override
  public void whileCutOff(Runnable action) {
    whileCutOff = action;
  }

  @Override
  public OptionalInt activeController() {
    return raft.leaderAndEpoch().leaderId();
  }

  @Override
  public List<Integer> voters() {
    return raft.voters();
  }

  @Override
  public long metadataOffset() {
    return feed.current().offset();
  }

  @Override
  public boolean isMetadataStalled() {
    return raft.isStalled() || lifecycle.disks().filter(DiskHandOver::mayMissElection).isPresent();
  }

  @Override
  public void whileHandedOver(LongConsumer action) {
    lifecycle.disks().orElseThrow().whileHandedOver(action);
  }

  @Override
  public Set<TopicIdPartition> handedOver() {
    Optional<DiskHandOver> disks = lifecycle.disks();
    return disks.isPresent() ? disks.get().handedOver() : Set.of();
  }

  @Override
  public Map<Path, Long> pendingSyncsMs() {
    return raft.pendingSyncsMs();
  }

  @Override
  public short kraftVersion() {
    return raft.kraftVersion();
  }

  @Override
  public boolean missesHeartbeats() {
    return lifecycle.missesHeartbeats();
  }

  @Override
  public Optional<String> whyNotReady() {
    return lifecycle.whyNotReady();
  }

  @Override
  public CompletableFuture<AlterPartitionResponseData.PartitionData> alterPartition(
      Uuid topicId, AlterPartitionRequestData.PartitionData proposal) {
    return proposals.propose(topicId, proposal);
  }

  @Override
  public CompletableFuture<AbstractResponse> forward(Request request, AbstractRequest body) {
    return forwarder.forward(request, body);
  }

  @Override
  public Map<ConfigResource, Outcome<Void>> validateConfigs(Map<ConfigResource, ConfigEdit> edits) {
    return configs.validate(feed.current(), edits);
  }

  @Override
  public void checkBrokerConfigsWith(Consumer<Map<String, String>> check) {
    configs.checkBrokerConfigsWith(check);
  }

  @Override
  public CompletableFuture<AbstractResponse> sendToController(AbstractRequest.Builder<?> request) {
    return forwarder.send(request, Forwarder.TIMEOUT_MS);
  }

  @Override
  public CompletableFuture<AbstractResponse> sendToBroker(
      int brokerId, AbstractRequest.Builder<?> request) {
    return send(request.apiKey().name, brokerId, request);
  }

  @Override
  public CompletableFuture<AbstractResponse> sendForUser(
      int brokerId, AbstractRequest.Builder<?> request) {
    return send("console-" + request.apiKey().name, brokerId, request);
  }

  private CompletableFuture<AbstractResponse> send(
      String senderName, int brokerId, AbstractRequest.Builder<?> request) {
    Optional<Node> node = context.clients().broker(feed.current(), brokerId);
    Sender sender;
    synchronized (toBrokers) {
      if (isClosed || node.isEmpty()) {
        return CompletableFuture.failedFuture(
            new NetworkException(
                isClosed
                    ? "This node is shutting down."
                    : "Broker " + brokerId + " has no known address."));
      }
      sender = toBrokers.computeIfAbsent(senderName, this::newSender);
    }
    return sender.send(node.get(), request, BROKER_REQUEST_MS);
  }

  private Sender newSender(String name) {
    return context.connector().toBrokers(context, context.threadPrefix() + name);
  }

  @Override
  public CompletableFuture<List<Outcome<CreatedTopic>>> createTopics(
      List<NewTopic> wanted, Controller.Mode mode) {
    return topics.create(wanted, mode);
  }

  @Override
  public boolean isBusy() {
    return raft.leader().isEmpty();
  }

  @Override
  public ProducerIds producerIds() {
    return producerIds;
  }

  @Override
  public CompletableFuture<Void> raiseLeaderEpochs(int by) {
    AlterPartitionRequestData request =
        new AlterPartitionRequestData().setBrokerId(context.nodeId()).setBrokerEpoch(brokerEpoch());
    return changes
        .send(
            new AlterPartitionRequest.Builder(new RaiseEpochsTag(by).addTo(request)),
            BROKER_REQUEST_MS)
        .thenAccept(response -> {
          Errors.forCode(((AlterPartitionResponseData) response.data()).errorCode()).maybeThrow();
          if (RaiseEpochsTag.of(response.data()).isEmpty()) {
            LOG.warn(
                "The active controller runs Kafka or an old release, so it has not raised the leader epochs. Schema ids may repeat.");
          }
        });
  }

  /** Producers repeat InitProducerId after COORDINATOR_LOAD_IN_PROGRESS. */
  private CompletableFuture<ProducerIds.Block> reserveProducerIds() {
    AllocateProducerIdsRequestData request =
        new AllocateProducerIdsRequestData()
            .setBrokerId(context.nodeId())
            .setBrokerEpoch(brokerEpoch());
    return changes
        .send(new AllocateProducerIdsRequest.Builder(request), PRODUCER_IDS_MS)
        .handle((response, failure) -> {
          AllocateProducerIdsResponseData block =
              failure == null ? ((AllocateProducerIdsResponse) response).data() : null;
          if (block == null || block.errorCode() != Errors.NONE.code()) {
            throw Errors.COORDINATOR_LOAD_IN_PROGRESS.exception(
                "The controller has not granted producer ids yet.");
          }
          return new ProducerIds.Block(block.producerIdStart(), block.producerIdLen());
        });
  }

  /** Completes at once: the next scan of {@link DirectoryAssignments} reports the directory. */
  @Override
  public CompletableFuture<Void> assignDirectory(
      TopicPartition partition, Function<TopicPartition, Optional<Uuid>> directoryOf) {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public void close() {
    feed.stop();
    lifecycle.stop();
    proposals.close();
    heartbeats.close();
    changes.close();
    forwarder.close();
    List<Sender> senders;
    synchronized (toBrokers) {
      isClosed = true;
      senders = List.copyOf(toBrokers.values());
    }
    senders.forEach(Sender::close);
  }
}
