package io.tidelog.console;

import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.config.Limits;
import io.tidelog.config.ServerSettings;
import io.tidelog.console.records.Decoders;
import io.tidelog.disk.Disk;
import io.tidelog.disk.ReadOnlyDisk;
import io.tidelog.http.Route;
import io.tidelog.http.Routes;
import io.tidelog.http.Source;
import io.tidelog.http.access.Gate;
import io.tidelog.http.access.HttpSettings;
import io.tidelog.http.access.Sessions;
import io.tidelog.http.access.SiteCheck;
import io.tidelog.http.access.SiteCheck.Scope;
import io.tidelog.http.server.Site;
import io.tidelog.http.server.Site.Mode;
import io.tidelog.http.server.WebServer;
import io.tidelog.http.server.WebServer.Endpoint;
import io.tidelog.net.ListenException;
import io.tidelog.net.ListenerSecurity;
import io.tidelog.quota.ConnectionQuotas;
import io.tidelog.storage.runtime.Platform;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running web console, a metrics address, or both. */
public final class Console implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Console.class);

  private static final String CONSOLE = "console";

  private final Source source;
  private final ConnectionQuotas connections;
  private final Routes routes = new Routes();
  private final List<Site> sites = new ArrayList<>();
  private final List<WebServer> servers = new ArrayList<>();
  private String url;
  private String metricsUrl;
  private boolean isDrained;

  /** Null without a login. */
  private volatile Sessions sessions;

  /** Where schemas come from, besides the topic _schemas. Each part may be empty. */
  public record Schemas(String registryUrl, String registryConfig, List<String> files) {}

  private Console(Source source, ConnectionQuotas connections, Decoders decoders) {
    this.connections = connections;
    this.source = source;
    Features.register(
        routes, source, decoders, () -> sessions == null ? 0 : sessions.failedLogins());
    ApiIndex.register(routes);
  }

  /**
   * Serves what the settings ask for. Call {@link #drain} before the broker stops.
   *
   * @throws IOException if an address cannot be bound
   */
  public static Console start(BrokerInternals broker, ConsoleSettings settings) throws IOException {
    Console console =
        new Console(
            new Source(
                new ReadOnlyDisk(broker.around().disk()),
                broker.around().clock(),
                broker.store().directories(),
                Optional.of(broker)),
            broker.connections(),
            settings.decoders());
    try {
      if (settings.console() != null) {
        console.serveBroker(broker, settings);
      }
      if (settings.metrics() != null) {
        console.serveMetrics(settings);
      }
      return console;
    } catch (IOException | RuntimeException e) {
      console.close();
      throw e;
    }
  }

  /**
   * Shows data directories without a broker. It takes no lock and changes no file.
   *
   * @throws IllegalArgumentException if the address is not loopback
   * @throws IOException if the address cannot be bound
   */
  public static Console start(
      Disk disk, InstantSource clock, List<Path> directories, InetSocketAddress address)
      throws IOException {
    return start(
        disk, clock, directories, address, new Schemas("", "", List.of()), Optional.empty());
  }

  /** The same, with schema files or a registry, and with a token that each user must have. */
  public static Console start(
      Disk disk,
      InstantSource clock,
      List<Path> directories,
      InetSocketAddress address,
      Schemas schemas,
      Optional<String> token)
      throws IOException {
    Decoders decoders = new Decoders(schemas.registryUrl, schemas.registryConfig, schemas.files);
    if (!HttpSettings.isLoopback(address)) {
      throw new IllegalArgumentException(
          "Without a broker the console has no TLS and no ACLs, so it listens only on loopback. To reach it"
              + " from another host, use an SSH tunnel.");
    }
    ServerSettings defaults = new ServerSettings(Map.of());
    Console console =
        new Console(
            new Source(new ReadOnlyDisk(disk), clock, List.copyOf(directories), Optional.empty()),
            new ConnectionQuotas(defaults, Limits.of(defaults, Platform.SYSTEM), clock),
            decoders);
    try {
      SiteCheck hosts = new SiteCheck(Scope.LOOPBACK, List.of(address.getHostString()));
      Gate gate = token.map(Gate::forToken).orElseGet(Gate::open);
      console.servePages(new Endpoint(CONSOLE, address, null), Mode.READ_ONLY, hosts, gate);
      return console;
    } catch (IOException | RuntimeException e) {
      console.close();
      throw e;
    }
  }

  private void serveBroker(BrokerInternals broker, ConsoleSettings settings) throws IOException {
    InetSocketAddress address = settings.console();
    ListenerSecurity listener = broker.secured().get(settings.listener());
    sessions = settings.sessions(broker);
    servePages(
        new Endpoint(CONSOLE, address, settings.usesTls() ? listener::newEngine : null),
        settings.isWritable() ? Mode.WRITABLE : Mode.READ_ONLY,
        settings.siteCheck(),
        settings.gate(broker, sessions));
    LOG.info(
        "The console is at {} ({}{})",
        url,
        settings.isWritable() ? "writable" : "read-only",
        settings.needsLogin() ? ", with the login of listener " + settings.listener() : "");
  }

  private void servePages(Endpoint endpoint, Mode mode, SiteCheck hosts, Gate gate)
      throws IOException {
    new SessionRoutes(gate, source, mode == Mode.WRITABLE).register(routes);
    url = serve("console", endpoint, new Site(mode, routes.all(), hosts, gate));
  }

  private void serveMetrics(ConsoleSettings settings) throws IOException {
    InetSocketAddress address = settings.metrics();
    // Scrapers use names that only their platform knows.
    Scope scope = HttpSettings.isLoopback(address) ? Scope.LOOPBACK : Scope.ANY_NAME;
    SiteCheck hosts = new SiteCheck(scope, settings.hostsOf(address));
    Site site = new Site(Mode.METRICS_ONLY, routes.all(), hosts, Gate.open());
    metricsUrl = serve("metrics address", new Endpoint("metrics", address, null), site);
    LOG.info("Metrics and health checks are at {}/metrics, /healthz and /readyz", metricsUrl);
  }

  private String serve(String what, Endpoint endpoint, Site site) throws IOException {
    WebServer server;
    try {
      server = WebServer.start(endpoint, connections, site, System::nanoTime);
    } catch (ListenException e) {
      throw HttpSettings.cannotStart(what, e);
    }
    sites.add(site);
    servers.add(server);
    return endpoint.url(server.port());
  }

  /** The console's URL, without a path; empty if only metrics are served. */
  public Optional<String> url() {
    return Optional.ofNullable(url);
  }

  /** The URL of the metrics address, without a path; empty if there is none. */
  public Optional<String> metricsUrl() {
    return Optional.ofNullable(metricsUrl);
  }

  /** All routes, for the tests that call each one. */
  public List<Route> routes() {
    return routes.all();
  }

  /** Stops using the broker. Health checks are still served, so that they can report a shutdown. */
  public void drain() {
    if (isDrained) {
      return;
    }
    isDrained = true;
    sites.forEach(Site::drain);
    for (AutoCloseable resource : routes.resources()) {
      try {
        resource.close();
      } catch (Exception e) {
        LOG.warn("A part of the console did not stop cleanly", e);
      }
    }
  }

  @Override
  public void close() {
    drain();
    servers.forEach(WebServer::close);
    servers.clear();
  }
}
