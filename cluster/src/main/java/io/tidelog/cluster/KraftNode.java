package io.tidelog.cluster;

import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import io.tidelog.broker.node.ClusterHost;
import io.tidelog.broker.node.ClusterMember;
import io.tidelog.broker.node.Parts;
import io.tidelog.cluster.broker.KraftControl;
import io.tidelog.cluster.controller.ControllerNode;
import io.tidelog.cluster.controller.MetadataUse;
import io.tidelog.cluster.fetch.FetcherDriver;
import io.tidelog.cluster.fetch.Fetchers;
import io.tidelog.cluster.net.Connector;
import io.tidelog.cluster.net.NodeClients;
import io.tidelog.cluster.net.NodeContext;
import io.tidelog.cluster.net.Reply;
import io.tidelog.cluster.net.Sender;
import io.tidelog.cluster.raft.MetadataSource;
import io.tidelog.cluster.raft.QuorumJoin;
import io.tidelog.cluster.raft.RaftNode;
import io.tidelog.cluster.raft.VoteGuard;
import io.tidelog.config.ClusterSettings;
import io.tidelog.metadata.MetadataDirectory;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.metrics.QuorumMetrics;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.storage.store.LogStore;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.ThreadUtils;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.Replicas;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The steps by which a node joins a KRaft cluster and leaves it. */
class KraftNode implements ClusterMember {
  private static final Logger LOG = LoggerFactory.getLogger(KraftNode.class);
  private static final long RETRY_MS = 100;
  private static final long LOGIN_MS = 2000;
  private static final long PEER_MS = 2000;
  private static final long WARNING_INTERVAL_MS = 15_000;

  private final ClusterHost host;
  private final Time time;
  private final Connector connector;
  private final FetcherDriver.Factory fetchers;
  private final StartupWait wait;
  private final Parts parts = new Parts();

  private NodeDirectories directories;
  private NodeContext context;
  private MetadataSource raft;

  /** Null without the broker role. */
  private volatile KraftControl control;

  /** Whether this is a controller without metadata that has found no other one with any. */
  private boolean isNewCluster;

  private CompletableFuture<Void> joined = CompletableFuture.completedFuture(null);
  private volatile boolean isHandingOver;

  KraftNode(ClusterHost host) {
    this(host, Time.SYSTEM, Connector.SOCKETS, FetcherDriver.THREADS);
  }

  KraftNode(ClusterHost host, Time time, Connector connector, FetcherDriver.Factory fetchers) {
    this.host = host;
    this.time = new SteadyTime(time);
    this.connector = connector;
    this.fetchers = fetchers;
    this.wait = new StartupWait(host, time);
  }

  @Override
  public NodeIdentity start() throws IOException {
    NodeClients clients = new NodeClients(host, time);
    directories = parts.add(new NodeDirectories(host));
    if (directories.isNew()) {
      host.checkCertificates();
    }
    probeQuorum(clients);
    NodeIdentity identity = directories.open();
    context =
        new NodeContext(
            host, identity, clients, connector, time, parts.add(new Metrics(time)), startTimer());
    raft = joinQuorum();
    if (host.cluster().isBroker()) {
      control = parts.add(new KraftControl(context, raft));
    } else {
      context.after(WARNING_INTERVAL_MS, this::warnUntilLeader);
      joined = joined.thenRun(this::stopUnlessMetadataFits);
    }
    return identity;
  }

  /** Asks the controllers whether this node may join. A simulation has no quorum to ask. */
  void probeQuorum(NodeClients clients) throws IOException {
    MetadataDirectory log = MetadataDirectory.in(host.around().disk(), directories.metadata());
    try (QuorumProbe probe = new QuorumProbe(host, directories.clusterId(), clients, wait, time)) {
      boolean hasMetadata = probe.check(directories.isNew());
      isNewCluster = host.cluster().isController() && !hasMetadata && !log.hasRecords();
    }
    if (isNewCluster) {
      Rejections.checkFormatted(host, directories.metadata(), log.formattedFeatures());
    }
  }

  /** Starts the Raft client and any controller. A simulation supplies the metadata itself. */
  MetadataSource joinQuorum() throws IOException {
    VoteGuard votes = new FirstVoter(context, directories.metadata(), wait).prepare();
    RaftNode node = parts.add(new RaftNode(context, directories.metadata(), votes));
    if (host.cluster().isController()) {
      parts.add(
          ControllerNode.start(context, node, () -> control == null ? -1 : control.brokerEpoch()));
    }
    parts.add(() -> node.resign(isHandingOver));
    if (host.cluster().isController()) {
      checkOwnController();
      Uuid directoryId = context.identity().directoryIds().get(directories.metadata());
      joined = parts.add(new QuorumJoin(context, node, directoryId)).settled();
    }
    return node;
  }

  /** In an existing cluster, ACLs may grant what the settings alone do not. */
  private void checkOwnController() throws BrokerStartException {
    ClusterSettings cluster = host.cluster();
    boolean hasAuthorizer =
        !host.settings().explicit().getOrDefault("authorizer.class.name", "").isEmpty();
    if (isNewCluster
        && cluster.controllers().size() > 1
        && (hasAuthorizer || cluster.toControllers().usesSasl())) {
      try (QuorumProbe probe =
          new QuorumProbe(host, context.clusterId(), context.clients(), wait, time)) {
        probe.requireOwnControllerAccepts();
      }
    }
  }

  /** A dedicated controller starts without a quorum, so no wait explains why there is none. */
  private void warnUntilLeader() {
    if (raft.image().features().isEmpty()) {
      LOG.warn("Node {} is waiting for {}. {}", context.nodeId(), quorum(), whyNoLeader());
      context.after(WARNING_INTERVAL_MS, this::warnUntilLeader);
    }
  }

  /** A dedicated controller has started before it knows the feature levels and the ACLs. */
  private void stopUnlessMetadataFits() {
    try {
      requireFit(raft.image());
    } catch (BrokerStartException e) {
      host.fail(e.getMessage(), null);
    }
  }

  private void requireFit(MetadataImage image) throws BrokerStartException {
    Rejections.checkFeatures(host, image.features());
    host.requireAuthorizerFor(image);
  }

  private String whyNoLeader() {
    ClusterSettings cluster = host.cluster();
    String problems = raft.problems();
    if (isNewCluster && cluster.voters().isEmpty() && cluster.controllers().size() > 1) {
      InetSocketAddress own = cluster.ownControllerAddress();
      return "%s A new quorum starts when all of these controllers run, at the one that advertises the first address. This one advertises %s."
          .formatted(problems, Utils.formatAddress(own.getHostString(), own.getPort()))
          .trim();
    }
    return problems + Rejections.hintAtSingleNode(cluster, problems);
  }

  private ScheduledExecutorService startTimer() {
    String name = "tidelog-node-" + host.cluster().nodeId() + "-timer";
    ScheduledExecutorService timer = host.around().platform().newTimer(name);
    parts.add(() -> ThreadUtils.shutdownExecutorServiceQuietly(timer, 10, TimeUnit.SECONDS));
    return timer;
  }

  @Override
  public Path metadataDirectory() {
    return directories.metadata();
  }

  @Override
  public Map<Path, String> unusableDirectories() {
    return directories.unusable();
  }

  @Override
  public MetadataImage awaitMetadata() throws IOException {
    MetadataImage image = wait.await(control.caughtUp(), quorum(), this::whyNoLeader);
    requireFit(image);
    Optional<BrokerStartException> besideOld =
        wait.await(new OldBrokers(this::askBroker).rejection(image, context.nodeId()));
    if (besideOld.isPresent()) {
      throw besideOld.get();
    }
    directories.setAsideDuplicates(context.identity(), image);
    directories.unlockDataDirectories();
    return image;
  }

  /** The future is cancelled if the broker is silent, because startup waits for it. */
  private CompletableFuture<AbstractResponse> askBroker(
      int id, AbstractRequest.Builder<?> request) {
    CompletableFuture<AbstractResponse> response = control.sendToBroker(id, request).copy();
    context.after(PEER_MS, () -> response.cancel(false));
    return response;
  }

  private String quorum() {
    return "the controller quorum at " + host.cluster().quorumAddresses();
  }

  @Override
  public CombinedNode register(LogStore store, AccessControl access) throws IOException {
    List<Uuid> directoryIds =
        store.directories().stream().map(context.identity().directoryIds()::get).toList();
    long previousEpoch = lacksDirectory(directoryIds) ? -1 : store.brokerEpoch().previous();
    store
        .brokerEpoch()
        .registeredAs(previousEpoch); // For a shutdown before the registration has succeeded.
    register(directoryIds, previousEpoch);
    store.brokerEpoch().registeredAs(control.brokerEpoch());
    wait.expect(quorum());
    warnOfSharedAddresses(wait.await(control.registered()));
    LOG.info(
        "Broker {} has registered with cluster {} at epoch {}",
        context.nodeId(),
        context.clusterId(),
        control.brokerEpoch());
    MetadataCache cache = new MetadataCache(context.identity(), host.settings(), host.limits());
    cache.addListener(new OldBrokers(this::askBroker));
    if (!host.cluster().isController()) {
      cache.addListener(new MetadataUse(cache, false));
    }
    return CombinedNode.inCluster(
        cache, store, host.around(), access, control, control.holdMetadata());
  }

  /** Only a warning, because the other broker may have just died at this address. */
  private void warnOfSharedAddresses(MetadataImage image) {
    for (BrokerRegistration other : image.cluster().brokers().values()) {
      if (other.id() == context.nodeId() || other.fenced()) {
        continue;
      }
      for (Endpoint own : host.cluster().brokerEndpoints()) {
        if (own.equals(other.listeners().get(own.listener()))) {
          LOG.warn(
              "Brokers {} and {} both advertise {}, so clients and followers reach only one of them. Give each node its own advertised.listeners.",
              other.id(),
              context.nodeId(),
              Utils.formatAddress(own.host(), own.port()));
        }
      }
    }
  }

  /**
   * Whether replicas are assigned to a directory that is no longer in log.dirs. They restart empty,
   * so the controller must not keep them as eligible leaders.
   */
  private boolean lacksDirectory(List<Uuid> directoryIds) {
    int nodeId = context.nodeId();
    return raft.image().topics().topicsById().values().stream()
        .flatMap(topic -> topic.partitions().values().stream())
        .filter(state -> Replicas.contains(state.replicas, nodeId))
        .map(state -> state.directory(nodeId))
        .anyMatch(id -> !DirectoryId.reserved(id) && !directoryIds.contains(id));
  }

  private void register(List<Uuid> directoryIds, long previousEpoch) throws BrokerStartException {
    wait.expect(quorum());
    long duplicateUntilMs = Long.MAX_VALUE;
    while (true) {
      Errors error =
          wait.await(
              control.register(directoryIds, previousEpoch).exceptionally(Errors::forException));
      if (error == Errors.NONE) {
        return;
      }
      if (error == Errors.DUPLICATE_BROKER_REGISTRATION) {
        duplicateUntilMs =
            Math.min(duplicateUntilMs, wait.nowMs() + Rejections.duplicateWaitMs(host.settings()));
        if (wait.nowMs() > duplicateUntilMs) {
          throw Rejections.duplicate(context.nodeId());
        }
        wait.explain(Rejections.sessionOf(context.nodeId()), "");
      } else if (error.exception() instanceof RetriableException
          || error == Errors.CLUSTER_AUTHORIZATION_FAILED) {
        duplicateUntilMs = Long.MAX_VALUE;
        String advice =
            error == Errors.CLUSTER_AUTHORIZATION_FAILED
                ? "Add the principal of the nodes to super.users."
                : raft.problems();
        wait.explain(quorum(), "The registration failed with " + error + ". " + advice);
      } else {
        Rejections.checkFeatures(host, raft.image().features());
        throw BrokerStartException.of(
            StartupError.JOIN_FAILED,
            "The active controller rejected the registration of broker %d with %s; its log gives the reason."
                .formatted(context.nodeId(), error));
      }
      wait.pause(RETRY_MS);
    }
  }

  @Override
  public Closeable serve(CombinedNode node, LogStore store) throws IOException {
    Parts serving = parts.add(new Parts());
    quorumMetrics().ifPresent(node.features()::add);
    control.publishTo(node, store);
    serving.add(control::stopPublishing);
    serving.add(Fetchers.start(context, node, fetchers));
    if (node.access().isEnforced()) {
      control.warnIfControllerHasNoAuthorizer();
    }
    TopicDefaults.compare(host, control, raft.image());
    return serving;
  }

  @Override
  public void unfence() throws IOException {
    checkOwnLogin();
    wait.expect(quorum() + " to unfence it");
    wait.await(control.unfence());
    // Whoever sees all nodes ready may stop one.
    wait.expect(quorum() + " to make it a voter");
    wait.await(joined);
  }

  /** Brokers share their logins, so one that rejects its own could not replicate. */
  private void checkOwnLogin() throws BrokerStartException {
    ClusterSettings.Route route = host.cluster().interBroker();
    Node self = context.clients().broker(raft.image(), context.nodeId()).orElse(null);
    if (!route.usesSasl() || self == null) {
      return;
    }
    try (Sender sender = connector.toBrokers(context, context.threadPrefix() + "login")) {
      Reply reply = wait.await(Reply.to(sender, self, new ApiVersionsRequest.Builder(), LOGIN_MS));
      if (reply.isDenied()) {
        BrokerStartException rejection = Rejections.rejectsItself(route, reply);
        if (route.saslMechanism().equals("PLAIN")) {
          throw rejection;
        }
        LOG.warn(rejection.getMessage()); // A SCRAM user can be added through the running cluster.
      }
    }
  }

  @Override
  public Optional<String> whyNotReady() {
    if (control != null) {
      return control.whyNotReady();
    }
    if (raft.leader().isEmpty() || raft.image().features().isEmpty()) {
      return Optional.of(("The controller quorum has no leader. " + raft.problems()).trim());
    }
    return joined.isDone() ? Optional.empty() : Optional.of("The controller is not a voter yet.");
  }

  @Override
  public Optional<QuorumMetrics> quorumMetrics() {
    return raft instanceof RaftNode node ? Optional.of(node.metrics()) : Optional.empty();
  }

  @Override
  public void handOver() {
    isHandingOver = true;
    if (control != null && host.settings().flag("controlled.shutdown.enable")) {
      control.handOver();
    }
  }

  @Override
  public void close() throws IOException {
    parts.close();
  }
}
