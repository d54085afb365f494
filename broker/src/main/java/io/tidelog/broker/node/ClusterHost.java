package io.tidelog.broker.node;

import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import io.tidelog.config.ClusterSettings;
import io.tidelog.config.Limits;
import io.tidelog.config.ServerSettings;
import io.tidelog.controller.Policies;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.net.NetEvents;
import io.tidelog.protocol.BrokerFacts;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.quota.ConnectionQuotas;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.auth.Authentication;
import io.tidelog.storage.store.Surroundings;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLEngine;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What a {@link ClusterMember} needs of its node. */
public final class ClusterHost {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterHost.class);

  private final NodeSettings settings;
  private final Surroundings around;
  private final Limits limits;
  private final BrokerHooks hooks;
  private final Parts parts;
  private final Policies policies;
  private final Listeners ofBroker;
  private final Listeners ofController;
  private final List<InetSocketAddress> controllerAddresses = new ArrayList<>();
  private final CompletableFuture<String> fault = new CompletableFuture<>();

  /** Loads the key stores of the controller listeners, and changes no file. */
  ClusterHost(
      NodeSettings settings,
      Surroundings around,
      Limits limits,
      BrokerHooks hooks,
      Listeners ofBroker,
      Parts parts)
      throws IOException {
    this.settings = settings;
    this.around = around;
    this.limits = limits;
    this.hooks = hooks;
    this.parts = parts.add(new Parts());
    this.policies = new PolicyLoader(settings, this.parts).load();
    this.ofBroker = ofBroker;
    this.ofController =
        this.parts.add(
            new Listeners(
                settings,
                settings.controllerListeners(),
                ofBroker.connections(),
                ConnectionQuotas.Kind.CONTROLLER,
                around.clock()));
  }

  ClusterMember createMember() {
    return hooks
        .clusterProvider()
        .or(() ->
            ServiceLoader.load(ClusterMember.Provider.class, ClusterHost.class.getClassLoader())
                .findFirst())
        .orElseThrow(() ->
            InvalidSetting.of(
                StartupError.UNSUPPORTED_REPLICATION,
                "The settings describe a node of a cluster, but tidelog-cluster is not on the class path."))
        .create(this);
  }

  public ServerSettings settings() {
    return settings.server();
  }

  public ClusterSettings cluster() {
    return settings.cluster();
  }

  public List<Path> dataDirectories() {
    return settings.dataDirectories();
  }

  public Surroundings around() {
    return around;
  }

  public Policies policies() {
    return policies;
  }

  public Limits limits() {
    return limits;
  }

  /** The feature levels that a broker of a cluster supports. */
  public Map<String, BrokerFacts.FeatureRange> supportedFeatures() {
    return ClusterFacts.SUPPORTED;
  }

  /**
   * Checks that the nodes would accept each other's certificates. Opening the listeners does that
   * too, after stored dynamic configs have replaced the stores; a new node can fail sooner.
   */
  public void checkCertificates() throws IOException {
    ofBroker.checkCertificates();
    ofController.checkCertificates();
  }

  /** A TLS engine for a connection to another node, with the stores that are current here. */
  public SSLEngine newClientEngine(ClusterSettings.Route route, String host, int port) {
    boolean isOwnController = cluster().isController() && route.equals(cluster().toControllers());
    return (isOwnController ? ofController : ofBroker)
        .newClientEngine(route.listener(), host, port);
  }

  /** Whether a connection to this address would reach this node's first controller listener. */
  public boolean listensAsControllerAt(InetSocketAddress address) {
    return cluster().isController() && settings.controllerListeners().get(0).accepts(address);
  }

  /** Reports why startup is waiting. */
  public void waiting(String reason) {
    hooks.waiting(reason);
  }

  /** Whether the host program wants startup to give up. */
  public boolean isCancelled() {
    return hooks.isCancelled();
  }

  /** See {@link BrokerHooks#isPaused}. */
  public boolean isPaused() {
    return hooks.isPaused();
  }

  /** Stops the node after a fault that it cannot recover from. It returns at once. */
  public void fail(String sentence, Throwable cause) {
    if (fault.complete(sentence)) {
      LOG.error("Node {} stops: {}", cluster().nodeId(), sentence, cause);
    }
  }

  /** Completes with the sentence of the first {@link #fail}. */
  public CompletableFuture<String> fault() {
    return fault;
  }

  /**
   * Creates and starts an authorizer for the controller, without waiting until it is ready. It is
   * closed with the node.
   */
  public AccessControl openAuthorizer(NodeIdentity identity) {
    return Authorization.ControllerServer.openAndStart(settings, parts, identity);
  }

  /** Throws if the cluster has ACLs that this node's settings would not enforce. */
  public void requireAuthorizerFor(MetadataImage image) throws BrokerStartException {
    StoredSecurity.requireEnforced(settings, image);
  }

  /**
   * Opens the controller listeners.
   *
   * @param credentials supplies SCRAM users, delegation tokens and dynamic TLS configs
   * @return closes the listeners
   */
  public Closeable listenAsController(Dispatcher dispatcher, MetadataCache credentials)
      throws IOException {
    ofController.follow(credentials);
    Parts servers = parts.add(new Parts());
    ofController
        .open(dispatcher, name -> NetEvents.NONE, around.platform()::nanoTime, servers)
        .forEach((name, server) -> {
          hooks.listening(server);
          controllerAddresses.add(server.address());
        });
    return servers;
  }

  /** Throws an API exception if the listeners of a node may not get these dynamic configs. */
  public void validateSecurity(
      int nodeId, Map<String, String> current, Map<String, String> wanted) {
    if (nodeId == cluster().nodeId()) {
      validateListeners(wanted);
    } else {
      Authentication.validateForOtherNode(current, wanted);
    }
  }

  void validateListeners(Map<String, String> dynamic) {
    ofBroker.validate(dynamic);
    ofController.validate(dynamic);
  }

  Map<String, List<X509Certificate>> certificates() {
    return ofBroker.certificatesWith(ofController);
  }

  List<InetSocketAddress> controllerAddresses() {
    return List.copyOf(controllerAddresses);
  }
}
