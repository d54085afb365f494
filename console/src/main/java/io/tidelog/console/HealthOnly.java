package io.tidelog.console;

import io.tidelog.console.metrics.MetricsRoutes;
import io.tidelog.disk.Disk;
import io.tidelog.http.Reply;
import io.tidelog.http.Routes;
import io.tidelog.http.access.Gate;
import io.tidelog.http.access.HttpSettings;
import io.tidelog.http.access.SiteCheck;
import io.tidelog.http.access.SiteCheck.Scope;
import io.tidelog.http.server.Site;
import io.tidelog.http.server.Site.Mode;
import io.tidelog.http.server.WebServer;
import io.tidelog.http.server.WebServer.Endpoint;
import io.tidelog.metrics.QuorumMetrics;
import io.tidelog.net.ListenException;
import io.tidelog.quota.ConnectionQuotas;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Serves /healthz and /readyz while there is no broker: on a node that waits for its quorum, and on
 * one that is only a controller. The controller also serves /metrics.
 */
public final class HealthOnly implements AutoCloseable {
  private static final String TEXT = "text/plain; charset=utf-8";

  private final ConnectionQuotas connections;
  private final List<WebServer> servers = new ArrayList<>();

  /**
   * Listens on the metrics address, and on the console's unless that has the TLS of a listener.
   *
   * @param whyNotReady a sentence that anybody may read; empty if the node is ready
   * @param controller empty unless the node has started and is only a controller
   */
  public HealthOnly(
      ConsoleSettings settings,
      ConnectionQuotas connections,
      Supplier<Optional<String>> whyNotReady,
      Supplier<Optional<QuorumMetrics>> controller,
      Disk disk)
      throws IOException {
    this.connections = connections;
    Routes routes = new Routes();
    routes.health(
        "/healthz", "Returns 200.", call -> Reply.text(200, TEXT, "The node is running.\n"));
    routes.health(
        "/readyz",
        "Returns 200 while the node serves its cluster.",
        call ->
            whyNotReady
                .get()
                .map(why -> Reply.text(503, TEXT, why + "\n"))
                .orElseGet(() -> Reply.text(200, TEXT, "The node is ready.\n")));
    routes.metrics(
        "/metrics",
        "Returns the metrics of a controller.",
        call ->
            controller
                .get()
                .map(quorum -> MetricsRoutes.scrapeController(quorum, disk))
                .orElseGet(() -> Reply.text(503, TEXT, "The node is starting.\n")));
    try {
      if (settings.metrics() != null) {
        serve(settings, settings.metrics(), routes);
      }
      if (settings.console() != null && !settings.usesTls()) {
        serve(settings, settings.console(), routes);
      }
    } catch (ListenException e) {
      close();
      throw HttpSettings.cannotStart("health checks' address", e);
    }
  }

  private void serve(ConsoleSettings settings, InetSocketAddress address, Routes routes)
      throws ListenException {
    Scope scope = HttpSettings.isLoopback(address) ? Scope.LOOPBACK : Scope.ANY_NAME;
    Site site =
        new Site(
            Mode.METRICS_ONLY,
            routes.all(),
            new SiteCheck(scope, settings.hostsOf(address)),
            Gate.open());
    servers.add(
        WebServer.start(
            new Endpoint("health", address, null), connections, site, System::nanoTime));
  }

  @Override
  public void close() {
    servers.forEach(WebServer::close);
    servers.clear();
  }
}
