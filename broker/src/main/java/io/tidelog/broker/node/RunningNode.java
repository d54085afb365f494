package io.tidelog.broker.node;

import io.tidelog.activity.Activity;
import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.InvalidSettingException;
import io.tidelog.broker.StartupError;
import io.tidelog.config.ClusterSettings;
import io.tidelog.config.FeatureSpec;
import io.tidelog.config.FeatureSpecs;
import io.tidelog.config.Limits;
import io.tidelog.config.Printable;
import io.tidelog.config.RemovedConfigs;
import io.tidelog.config.ServerSettings;
import io.tidelog.coordinator.group.Groups;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.feature.NodeFeature;
import io.tidelog.feature.NodeFeature.Phase;
import io.tidelog.handler.BrokerApis;
import io.tidelog.healing.StoredCopy;
import io.tidelog.lag.CommitChecks;
import io.tidelog.lag.GroupWatch;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.metrics.BrokerMetrics;
import io.tidelog.metrics.QuorumMetrics;
import io.tidelog.metrics.RequestObserver;
import io.tidelog.net.NetEvents;
import io.tidelog.net.Server;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.Request;
import io.tidelog.quota.ConnectionQuotas;
import io.tidelog.quota.Quotas;
import io.tidelog.replica.CombinedNode;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds a node from its settings, starts its parts in order, and shuts them down. {@link Broker}
 * is its public face, and describes the getters.
 */
@NullMarked
public final class RunningNode implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Broker.class);

  /** The part of the heap for recent clients, and again for recent groups. */
  private static final int ACTIVITY_SHARE = 50;

  private final String clusterId;
  private final Parts parts;
  private final List<InetSocketAddress> addresses;
  private final CompletableFuture<String> failure = new CompletableFuture<>();

  /** Null on a node without the broker role. */
  private final @Nullable BrokerInternals internals;

  /** Null on a single node. */
  private final @Nullable ClusterMember member;

  private boolean isClosed;

  private RunningNode(
      String clusterId,
      @Nullable BrokerInternals internals,
      @Nullable ClusterMember member,
      Parts parts,
      List<InetSocketAddress> addresses) {
    this.clusterId = clusterId;
    this.internals = internals;
    this.member = member;
    this.parts = parts;
    this.addresses = addresses;
  }

  /** Closes what it has opened if startup fails, including the scheduler. */
  public static RunningNode start(BrokerSettings offered, Surroundings around, BrokerHooks hooks)
      throws BrokerStartException {
    NodeSettings settings = offered.parsed();
    for (String warning : settings.warnings()) {
      LOG.warn(warning);
    }
    for (String name : settings.leftToPlugins()) {
      LOG.info("Setting {} has no effect unless a plugin reads it.", Printable.of(name));
    }
    Parts parts = new Parts();
    parts.add(around.scheduler());
    around.scheduler().execute(BrokerApis::preload);
    try {
      return open(offered, around, hooks, parts);
    } catch (IOException e) {
      closeAfter(e, parts);
      throw StartFailures.of(e);
    } catch (InvalidSettingException e) {
      closeAfter(e, parts);
      throw StartFailures.of(e);
    } catch (RuntimeException e) {
      closeAfter(e, parts);
      throw e;
    }
  }

  private static RunningNode open(
      BrokerSettings offered, Surroundings given, BrokerHooks hooks, Parts parts)
      throws IOException {
    NodeSettings settings = offered.parsed();
    BrokerMetrics metrics = new BrokerMetrics(given, given.platform()::nanoTime);
    Surroundings around = metrics.surroundings();
    ServerSettings server = settings.server();
    PoolSizes.start(settings, around.scheduler());
    Limits limits = Limits.of(server, around.platform());
    Optional<String> shortage = limits.descriptors().whyTooFewAtStartup();
    if (shortage.isPresent()) {
      throw BrokerStartException.of(StartupError.INVALID_SETTING, shortage.get());
    }
    ConnectionQuotas connections = new ConnectionQuotas(server, limits, around.clock());
    List<Listener> toOpen = hooks.opensSockets() ? settings.listeners() : List.of();
    Listeners listeners =
        parts.add(
            new Listeners(
                settings, toOpen, connections, ConnectionQuotas.Kind.BROKER, around.clock()));
    AccessControl access = Authorization.open(settings, parts);
    hooks.gateOpened(connections);
    LOG.info(limits.describe());
    Optional<String> missing =
        FeatureSpecs.whyMissing(server, around.disk(), settings.dataDirectories());
    if (missing.isPresent()) {
      throw BrokerStartException.of(StartupError.INVALID_SETTING, missing.get());
    }
    List<NodeFeature.Provider> providers = providers(server);
    for (NodeFeature.Provider provider : providers) {
      provider.prepare(server, settings.dataDirectories(), around);
    }
    NodeStartup startup;
    if (settings.cluster() == null) {
      startup = new NodeStartup.Alone(settings, around, limits, parts);
    } else {
      ClusterHost host = new ClusterHost(settings, around, limits, hooks, listeners, parts);
      ClusterMember member = parts.add(host.createMember());
      NodeIdentity joined = member.start();
      if (!settings.cluster().isBroker()) {
        LOG.info("Node {} started as a controller", joined.nodeId());
        return new RunningNode(joined.clusterId(), null, member, parts, host.controllerAddresses())
            .stoppedBy(host.fault(), around);
      }
      startup = new NodeStartup.InCluster(settings, host, member, joined, parts);
    }
    CombinedNode node = startup.open(access, listeners, providers);
    LogStore store = node.store();
    if (hooks.sharesProcess()) {
      store.keepLocked();
    }
    NodeIdentity identity = node.cache().node();
    Authorization.start(access, settings, identity);
    StoredSecurity.watch(settings, node.cache());
    node.cache().addListener(new LoggedChanges(node.cluster().isPresent()));
    listeners.follow(node.cache());
    Transactions transactions =
        parts.add(Phase.REQUESTS, Transactions.over(node, settings.transactions(), around));
    Groups groups =
        parts.add(Phase.REQUESTS, Groups.over(node, settings.groups(), transactions, around));
    if (node.cluster().isPresent()) {
      node.features().add(new CommitChecks(node.leaders(), groups.reusedOffsets()));
    }
    BrokerApis apis =
        new BrokerApis(
            node,
            transactions,
            groups,
            new ClusterFacts(node),
            around,
            new BrokerApis.Config(
                settings.advertised(),
                settings.groups(),
                settings.fetchSessionSlots(),
                settings.fetchMaxBytes()));
    metrics.setWorkers(parts.add(apis.workers()));
    for (NodeFeature builtIn : node.features().all(NodeFeature.class)) {
      parts.add(builtIn.shutdownPhase(), builtIn);
    }
    parts.add(Phase.REQUESTS, apis);
    parts.add(Phase.METADATA, metrics);
    NodeFeature.Host running = new NodeFeature.Host(node, transactions, groups, around);
    RequestObserver activity =
        hooks.opensSockets() ? watchClients(running, settings, parts) : RequestObserver.NONE;
    providers.forEach(node.features()::add);
    for (NodeFeature.Provider provider : providers) {
      NodeFeature feature = provider.start(running);
      node.features().add(parts.add(feature.shutdownPhase(), feature));
    }
    if (!providers.isEmpty()) {
      node.healer().ask(node.features().all(StoredCopy.class));
    }
    RemovedConfigs.warnings(node.cache().image().configs()).forEach(LOG::warn);
    BrokerHooks.Components components =
        new BrokerHooks.Components(store, node, transactions, groups, metrics);
    Dispatcher routing = apis.dispatcher();
    Dispatcher dispatcher = hooks.beforeListening(components, startup.forClients(routing));
    Quotas quotas =
        Quotas.over(
            node.cache(),
            around.clock(),
            request -> isFromNode(request, settings.cluster(), access),
            dispatcher);
    BrokerInternals internals =
        new BrokerInternals(
            offered, around, components, routing, quotas, listeners.byName(), connections);
    startup.serve(node);
    // Some tools treat an open port as readiness. A cluster can create topics only once it listens.
    String topics = server.explicit().get(StartupTopics.SETTING);
    if (topics != null && node.cluster().isEmpty()) {
      StartupTopics.create(topics, node, around.platform(), hooks);
    }
    List<InetSocketAddress> addresses =
        listen(
            settings,
            listeners,
            quotas,
            name -> metrics.newListener(name, node.stalls(), activity),
            metrics,
            hooks,
            parts);
    PoolSizes.follow(node.cache(), metrics.servers(), apis.workers(), around.scheduler());
    // Clients that wait for a hung disk would find the new leaders only after their own timeouts.
    node.cluster()
        .ifPresent(cluster ->
            cluster.whileHandedOver(sinceMs ->
                metrics.servers().values().forEach(one -> one.disconnectWaiting(sinceMs))));
    startup.listening(node, apis);
    Runnable reconnect = () -> metrics.servers().values().forEach(Server::drainRetrying);
    node.cluster().ifPresent(cluster -> cluster.whileCutOff(reconnect));
    transactions.resume();
    if (topics != null && node.cluster().isPresent()) {
      StartupTopics.create(topics, node, around.platform(), hooks);
    }
    metrics.started();
    LOG.info("Node {} started with data directories {}", identity.nodeId(), store.directories());
    return new RunningNode(identity.clusterId(), internals, startup.member(), parts, addresses)
        .stoppedBy(startup.fault(), around);
  }

  /** Starts what {@code tidelog clients} and {@code tidelog explain group} read. */
  private static Activity watchClients(NodeFeature.Host host, NodeSettings settings, Parts parts) {
    CombinedNode node = host.node();
    // An event loop must not wait for a plugin.
    AccessControl access = node.access().isPlugin() ? AccessControl.OPEN : node.access();
    Activity activity =
        new Activity(
            node.cache(),
            host.around().platform()::nanoTime,
            Runtime.getRuntime().maxMemory() / ACTIVITY_SHARE,
            request -> isFromNode(request, settings.cluster(), access));
    GroupWatch watch = new GroupWatch(host, activity);
    node.features().add(parts.add(watch.shutdownPhase(), watch));
    watch.start();
    return activity;
  }

  /**
   * No quota applies to another node, because its console has already charged the user. The client
   * id distinguishes a node from a client with the same principal; only the permission proves
   * anything.
   */
  private static boolean isFromNode(
      Request request, @Nullable ClusterSettings cluster, AccessControl access) {
    return cluster != null
        && request.clientId().startsWith(ClusterSettings.CLIENT_ID_PREFIX)
        && request.listenerName().equalsIgnoreCase(cluster.interBroker().listener())
        && access.authorizer().map(authorizer -> authorizer.mayActAsNode(request)).orElse(true);
  }

  /** The modules of the features are loaded only if the settings ask for one. */
  private static List<NodeFeature.Provider> providers(ServerSettings settings) throws IOException {
    List<NodeFeature.Provider> providers = new ArrayList<>();
    for (FeatureSpec feature : FeatureSpecs.enabledIn(settings)) {
      providers.add(
          ServiceLoader.load(NodeFeature.Provider.class, RunningNode.class.getClassLoader())
              .stream()
              .map(ServiceLoader.Provider::get)
              .filter(provider -> provider.name().equals(feature.name()))
              .findFirst()
              .orElseThrow(() ->
                  new IOException(
                      "The settings turn on %s, but %s is not on the class path"
                          .formatted(feature.name(), feature.artifact()))));
    }
    return providers;
  }

  /** A fatal fault stops the node on a new thread, because shutdown joins the one that failed. */
  private RunningNode stoppedBy(CompletableFuture<String> fault, Surroundings around) {
    fault.thenAccept(
        sentence -> around.platform().start("tidelog-fault", () -> stopAfter(sentence)));
    return this;
  }

  private void stopAfter(String fault) {
    try {
      closeWithoutHandover();
    } catch (IOException e) {
      LOG.error("Shutdown was not clean: {}", e.getMessage());
    } finally {
      failure.complete(fault);
    }
  }

  private static List<InetSocketAddress> listen(
      NodeSettings settings,
      Listeners listeners,
      Quotas quotas,
      Function<String, NetEvents> events,
      BrokerMetrics metrics,
      BrokerHooks hooks,
      Parts parts)
      throws IOException {
    List<InetSocketAddress> addresses = new ArrayList<>();
    for (Map.Entry<String, Server> listener :
        listeners.open(quotas, events, metrics.nanoClock(), parts).entrySet()) {
      Server server = listener.getValue();
      metrics.listening(listener.getKey(), server);
      hooks.listening(server);
      addresses.add(server.address());
      InetSocketAddress advertised = settings.advertised().get(listener.getKey());
      if (advertised != null && advertised.getPort() == 0) {
        advertised =
            InetSocketAddress.createUnresolved(
                advertised.getHostString(), server.address().getPort());
      }
      LOG.info(
          "Listener {} is bound to {} and advertises {}",
          listener.getKey(),
          Listener.hostAndPort(server.address()),
          advertised == null
              ? "the address that each client connects to"
              : Listener.hostAndPort(advertised));
    }
    return List.copyOf(addresses);
  }

  private static void closeAfter(Exception failure, Parts parts) {
    try {
      parts.close();
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
  }

  public List<InetSocketAddress> addresses() {
    return addresses;
  }

  public boolean isBroker() {
    return internals != null;
  }

  public BrokerInternals internals() {
    if (internals == null) {
      throw new IllegalStateException("This node is only a controller");
    }
    return internals;
  }

  public String clusterId() {
    return clusterId;
  }

  public Optional<String> whyNotReady() {
    return member == null ? Optional.empty() : member.whyNotReady();
  }

  public Optional<QuorumMetrics> quorum() {
    return member == null ? Optional.empty() : member.quorumMetrics();
  }

  public CompletableFuture<String> failure() {
    return failure.copy();
  }

  @Override
  public synchronized void close() throws IOException {
    try {
      if (member != null && !isClosed) {
        member.handOver();
      }
    } finally {
      closeWithoutHandover();
    }
  }

  public synchronized void closeWithoutHandover() throws IOException {
    isClosed = true;
    parts.close();
  }
}
