package io.tidelog.registry;

import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.config.Limits;
import io.tidelog.config.ServerSettings;
import io.tidelog.http.access.Gate;
import io.tidelog.http.access.HttpSettings;
import io.tidelog.http.access.SaslLogin;
import io.tidelog.http.access.Sessions;
import io.tidelog.http.access.SiteCheck;
import io.tidelog.http.access.SiteCheck.Scope;
import io.tidelog.http.server.Site;
import io.tidelog.http.server.WebServer;
import io.tidelog.http.server.WebServer.Endpoint;
import io.tidelog.net.ListenException;
import io.tidelog.net.ListenerSecurity;
import io.tidelog.quota.ConnectionQuotas;
import io.tidelog.registry.node.NodeRegistry;
import io.tidelog.registry.node.RegistryApi;
import io.tidelog.registry.store.SchemaStore;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.runtime.SteadyClock;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The address of a schema registry. Close it before its broker. */
public final class RegistryServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RegistryServer.class);
  private static final String NAME = "registry";

  /** How containers name their host. Nobody can register a name under .internal to rebind it. */
  private static final List<String> CONTAINER_HOSTS =
      List.of("host.docker.internal", "host.containers.internal", "host.testcontainers.internal");

  private final SchemaStore store;
  private final Site site;
  private final WebServer server;
  private final String url;

  /** Null unless this server has started it. */
  private NodeRegistry own;

  private RegistryServer(
      SchemaStore store,
      Endpoint endpoint,
      ConnectionQuotas connections,
      List<String> hosts,
      Gate gate)
      throws IOException {
    this.store = store;
    // Clients use names that only their platform knows.
    Scope scope = HttpSettings.isLoopback(endpoint.address()) ? Scope.LOOPBACK : Scope.ANY_NAME;
    this.site =
        new Site(
            Site.Mode.REGISTRY,
            RegistryApi.routesOf(store),
            new SiteCheck(scope, Stream.concat(hosts.stream(), CONTAINER_HOSTS.stream()).toList()),
            gate);
    try {
      this.server = WebServer.start(endpoint, connections, site, System::nanoTime);
    } catch (ListenException e) {
      throw HttpSettings.cannotStart("schema registry", e);
    }
    this.url = endpoint.url(server.port());
  }

  /** Serves a broker's registry, with the TLS and the login of one of its listeners. */
  public static RegistryServer start(BrokerInternals broker, RegistrySettings settings)
      throws IOException {
    String name = settings.listener();
    ListenerSecurity listener = broker.secured().get(name);
    List<String> mechanisms = settings.http().mechanismsOf(name);
    Sessions sessions =
        mechanisms.isEmpty()
            ? null
            : new Sessions(
                new SaslLogin(listener, mechanisms),
                new SteadyClock(broker.around().clock(), System::nanoTime),
                () -> broker.node().cache().image().scram());
    boolean usesTls = BrokerInternals.protocolsOf(broker.settings()).get(name).endsWith("SSL");
    NodeRegistry own = addRegistryIfMissing(broker);
    try {
      RegistryServer started =
          new RegistryServer(
              broker.node().features().find(NodeRegistry.class).orElseThrow().store(),
              new Endpoint(NAME, settings.address(), usesTls ? listener::newEngine : null),
              broker.connections(),
              settings.http().hostsOf(settings.address()),
              new Gate(name, listener, broker.node().access(), broker.quotas(), sessions));
      started.own = own;
      LOG.info("The schema registry is at {}, with the security of listener {}", started.url, name);
      return started;
    } catch (IOException e) {
      Optional.ofNullable(own).ifPresent(NodeRegistry::close);
      throw e;
    }
  }

  /** An embedded broker gets its registry on first use. */
  private static NodeRegistry addRegistryIfMissing(BrokerInternals broker) {
    if (broker.node().features().find(NodeRegistry.class).isPresent()) {
      return null;
    }
    NodeRegistry added = new NodeRegistry(broker.node(), broker.groups(), broker.around().clock());
    broker.node().features().add(added);
    return added;
  }

  /** Serves a registry without a broker, and so without TLS, a login or ACLs. */
  public static RegistryServer start(
      SchemaStore store, InetSocketAddress address, InstantSource clock) throws IOException {
    ServerSettings defaults = new ServerSettings(Map.of());
    return new RegistryServer(
        store,
        new Endpoint(NAME, address, null),
        new ConnectionQuotas(defaults, Limits.of(defaults, Platform.SYSTEM), clock),
        List.of(address.getHostString()),
        Gate.open());
  }

  /** Without a path. */
  public String url() {
    return url;
  }

  @Override
  public void close() {
    store.close();
    site.drain();
    server.close();
    if (own != null) {
      own.close();
    }
  }
}
