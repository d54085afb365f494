package io.tidelog.console.metrics;

import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.disk.Disk;
import io.tidelog.health.NodeSurvey;
import io.tidelog.http.Call;
import io.tidelog.http.Reply;
import io.tidelog.http.Routes;
import io.tidelog.http.Source;
import io.tidelog.metrics.QuorumMetrics;
import io.tidelog.metrics.snapshot.Health;
import io.tidelog.security.acl.Permission;
import java.io.IOException;
import java.io.OutputStream;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;

/** The routes /metrics, /healthz, /readyz and /api/health/cluster. */
public final class MetricsRoutes {
  private static final int OK = 200;
  private static final int UNAVAILABLE = 503;
  private static final int GZIP_BUFFER_BYTES = 16 << 10;
  private static final Pattern GZIP =
      Pattern.compile("(?i)\\bgzip\\b(?!\\s*;\\s*q=0(\\.0*)?\\s*(,|$))");

  private final BrokerInternals broker;
  private final LongSupplier failedLogins;

  /** Null until the first scrape, so that startup loads none of its classes. */
  private Scraper scraper;

  /** Null until somebody asks. */
  private NodeSurvey survey;

  private MetricsRoutes(BrokerInternals broker, LongSupplier failedLogins) {
    this.broker = broker;
    this.failedLogins = failedLogins;
  }

  /** Adds the routes if there is a running broker. */
  public static void register(Routes routes, Source source, LongSupplier failedLogins) {
    if (source.live().isEmpty()) {
      return;
    }
    BrokerInternals broker = source.live().get();
    MetricsRoutes metrics = new MetricsRoutes(broker, failedLogins);
    routes.onClose(metrics::close);
    routes.metrics("/metrics", "Returns all metrics in Prometheus's text format.", metrics::scrape);
    routes
        .get(
            "/api/health/cluster",
            "Asks all nodes, and returns the findings of `tidelog health`.",
            call -> HealthApi.of(metrics.survey(), call.user()))
        .filtersBy(Permission.DESCRIBE_TOPIC);
    routes.health(
        "/healthz",
        "Returns 200 unless the broker needs a restart.",
        call -> reply(broker.components().monitor().liveness()));
    routes.health(
        "/readyz",
        "Returns 200 while the broker serves clients.",
        call -> reply(broker.components().monitor().readiness()));
  }

  /** The response to /metrics on a node that is only a controller. */
  public static Reply scrapeController(QuorumMetrics quorum, Disk disk) {
    return Reply.stream(
        TextExposition.CONTENT_TYPE,
        target -> {
          TextExposition out = new TextExposition(target, topic -> true);
          new QuorumFamilies(out, quorum).writeAsController();
          new ProcessFamilies(disk).write(out);
          out.flush();
        });
  }

  private static Reply reply(Health health) {
    return Reply.text(
        health.isOk() ? OK : UNAVAILABLE, "text/plain; charset=utf-8", health.message() + "\n");
  }

  private Reply scrape(Call call) {
    Scraper current = scraper();
    if (call.header("Accept-Encoding").filter(MetricsRoutes::acceptsGzip).isEmpty()) {
      return Reply.stream(TextExposition.CONTENT_TYPE, out -> current.writeTo(out, call.user()));
    }
    return Reply.stream(
            TextExposition.CONTENT_TYPE,
            out -> {
              try (OutputStream gzip = new FastGzip(out)) {
                current.writeTo(gzip, call.user());
              }
            })
        .withHeader("Content-Encoding", "gzip");
  }

  private static boolean acceptsGzip(String acceptEncoding) {
    return GZIP.matcher(acceptEncoding).find();
  }

  private synchronized Scraper scraper() {
    if (scraper == null) {
      scraper =
          new Scraper(
              broker.components().monitor(),
              broker::firstAddress,
              survey(),
              broker.around().disk(),
              failedLogins);
    }
    return scraper;
  }

  private synchronized NodeSurvey survey() {
    if (survey == null) {
      survey = new NodeSurvey(broker.node(), broker.transactions(), broker.around());
    }
    return survey;
  }

  private synchronized void close() {
    if (survey != null) {
      survey.close();
    }
  }

  /** The lines repeat so much that the fastest level compresses almost as well as any. */
  private static final class FastGzip extends GZIPOutputStream {
    FastGzip(OutputStream out) throws IOException {
      super(out, GZIP_BUFFER_BYTES);
      def.setLevel(Deflater.BEST_SPEED);
    }
  }
}
