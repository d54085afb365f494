package io.tidelog.cluster;

import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.ClusterHost;
import io.tidelog.broker.ClusterMember;
import io.tidelog.broker.Parts;
import io.tidelog.broker.StartupError;
import io.tidelog.cluster.broker.KraftControl;
import io.tidelog.cluster.controller.ControllerNode;
import io.tidelog.cluster.fetch.FetcherDriver;
import io.tidelog.cluster.fetch.Fetchers;
import io.tidelog.cluster.net.Connector;
import io.tidelog.cluster.net.NodeClients;
import io.tidelog.cluster.net.NodeContext;
import io.tidelog.cluster.raft.MetadataSource;
import io.tidelog.cluster.raft.RaftNode;
import io.tidelog.cluster.raft.VoteGuard;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.store.LogStore;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.protocol.Errors;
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
  private KraftControl control;

  private volatile boolean isHandingOver;

  KraftNode(ClusterHost host) {
    this(host, Time.SYSTEM, Connector.SOCKETS, FetcherDriver.THREADS);
  }

  KraftNode(ClusterHost host, Time time, Connector connector, FetcherDriver.Factory fetchers) {
    this.host = host;
    this.time = time;
    this.connector = connector;
    this.fetchers = fetchers;
    this.wait = new StartupWait(host, time);
  }

  @Override
  public NodeIdentity start() throws IOException {
    NodeClients clients = new NodeClients(host.settings(), host.cluster(), time);
    directories = parts.add(new NodeDirectories(host));
    probeQuorum(clients);
    NodeIdentity identity = directories.open();
    context =
        new NodeContext(
            host, identity, clients, connector, time, parts.add(new Metrics(time)), startTimer());
    raft = joinQuorum();
    if (host.cluster().isBroker()) {
      control = parts.add(new KraftControl(context, raft));
    }
    return identity;
  }

  /** Asks the controllers whether this node may join. A simulation has no quorum to ask. */
  void probeQuorum(NodeClients clients) throws IOException {
    try (QuorumProbe probe = new QuorumProbe(host, directories.clusterId(), clients, wait, time)) {
      probe.check(directories.isNew());
    }
  }

  /** Starts the Raft client and any controller. A simulation supplies the metadata itself. */
  MetadataSource joinQuorum() throws IOException {
    VoteGuard votes = new FirstVoter(context, directories.metadata(), wait).prepare();
    RaftNode node = parts.add(new RaftNode(context, directories.metadata(), votes));
    if (host.cluster().isController()) {
      parts.add(ControllerNode.start(context, node));
    }
    parts.add(() -> node.resign(isHandingOver));
    return node;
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
    wait.expect(quorum());
    MetadataImage image = wait.await(control.caughtUp());
    Rejections.checkFeatures(host, image.features());
    directories.setAsideDuplicates(context.identity(), image);
    directories.unlockDataDirectories();
    return image;
  }

  private String quorum() {
    return "the controller quorum at " + host.cluster().quorumAddresses();
  }

  @Override
  public CombinedNode register(LogStore store, AccessControl access) throws IOException {
    List<Uuid> directoryIds =
        store.directories().stream().map(context.identity().directoryIds()::get).toList();
    long previousEpoch = lacksDirectory(directoryIds) ? -1 : store.previousBrokerEpoch();
    store.registeredAs(previousEpoch); // For a shutdown before the registration has succeeded.
    register(directoryIds, previousEpoch);
    store.registeredAs(control.brokerEpoch());
    wait.expect(quorum());
    warnOfSharedAddresses(wait.await(control.registered()));
    LOG.info(
        "Broker {} has registered with cluster {} at epoch {}",
        context.nodeId(),
        context.clusterId(),
        control.brokerEpoch());
    MetadataCache cache = new MetadataCache(context.identity(), host.settings(), host.limits());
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
        wait.explain(quorum(), "The registration failed with " + error + ".");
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
    control.publishTo(node, store);
    serving.add(control::stopPublishing);
    serving.add(Fetchers.start(context, node, fetchers));
    if (node.access().isEnforced()) {
      control.warnIfControllerHasNoAuthorizer();
    }
    return serving;
  }

  @Override
  public void unfence() throws IOException {
    wait.expect(quorum() + " to unfence it");
    wait.await(control.unfence());
  }

  @Override
  public Optional<String> whyNotReady() {
    if (control != null) {
      return control.whyNotReady();
    }
    return raft.leader().isPresent() && !raft.image().features().isEmpty()
        ? Optional.empty()
        : raft.whyNotVoting().or(() -> Optional.of("The controller quorum has no leader."));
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
