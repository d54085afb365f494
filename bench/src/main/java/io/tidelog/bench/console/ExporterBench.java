package io.tidelog.bench.console;

import io.tidelog.bench.load.Serving;
import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.server.ChangedCommand;
import io.tidelog.bench.server.KafkaServer;
import io.tidelog.bench.server.Server;
import io.tidelog.bench.server.TidelogServer;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The CPU of a scrape through the Prometheus JMX exporter, beside Kafka with the same agent. */
public final class ExporterBench {
  private static final int TOPICS = 50;
  private static final int PARTITIONS = 100;
  private static final int WARM_UP_PAIRS = 2;
  private static final int PAIRS = 5;
  private static final int MOST_ATTEMPTS = 1_000;

  private ExporterBench() {}

  /** Measures, and returns the exit code. */
  public static int run(Path agent) throws Exception {
    Report report = Report.begin(Checkout.JAVA, "exporter");
    Server tidelog = new TidelogServer(Checkout.LAUNCHER);
    Server kafka = new KafkaServer(Checkout.JAVA, System.getProperty("java.class.path"));
    try (Scratch scratch = new Scratch();
        Watched ours = Watched.start(tidelog, "TIDELOG_JAVA_OPTS", agent, scratch, "ours");
        Watched theirs = Watched.start(kafka, "JAVA_TOOL_OPTIONS", agent, scratch, "theirs")) {
      ours.createPartitions();
      theirs.createPartitions();
      List<Scrape> ourScrapes = new ArrayList<>();
      List<Scrape> theirScrapes = new ArrayList<>();
      for (int pair = 0; pair < WARM_UP_PAIRS + PAIRS; pair++) {
        Scrape our = ours.scrape();
        Scrape their = theirs.scrape();
        if (pair >= WARM_UP_PAIRS) {
          ourScrapes.add(our);
          theirScrapes.add(their);
        }
      }
      report.add(
          new Comparison(
              "exporter",
              Figure.of("CPU of a scrape", "ms").atMost(0.5),
              ourScrapes.stream().map(Scrape::cpuMs).toList(),
              theirScrapes.stream().map(Scrape::cpuMs).toList()));
      report.add(
          new Comparison(
              "exporter",
              Figure.of("series", "count"),
              ourScrapes.stream().map(each -> (double) each.series()).toList(),
              theirScrapes.stream().map(each -> (double) each.series()).toList()));
    }
    report.write(Checkout.RESULTS, "exporter");
    return 0;
  }

  private record Scrape(double cpuMs, long series, long logSizes) {}

  private record Watched(Serving serving, int exporterPort) implements AutoCloseable {
    static Watched start(Server server, String variable, Path agent, Scratch scratch, String name)
        throws IOException, InterruptedException {
      int port = Ports.free();
      Path rules = scratch.folder(name + "-rules").resolve("rules.yml");
      Files.writeString(rules, "includeObjectNames: [\"kafka.*:*\"]\n");
      String option = "-javaagent:%s=127.0.0.1:%d:%s".formatted(agent, port, rules);
      Server watched = ChangedCommand.withVariable(server, variable, option);
      return new Watched(Serving.start(watched, scratch.folder(name), Plan.FULL), port);
    }

    /** Returns when the exporter shows all of them. */
    void createPartitions() throws Exception {
      for (int topic = 0; topic < TOPICS; topic++) {
        serving.topic(PARTITIONS);
      }
      for (int attempt = 0; scrape().logSizes() < TOPICS * PARTITIONS; attempt++) {
        if (attempt == MOST_ATTEMPTS) {
          throw new IOException("The exporter does not show all partitions.");
        }
      }
    }

    Scrape scrape() throws IOException {
      URI address = URI.create("http://127.0.0.1:" + exporterPort + "/metrics");
      double beforeSeconds = serving.cpuSeconds();
      try (InputStream body = address.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
        String text = new String(body.readAllBytes(), StandardCharsets.UTF_8);
        double cpuMs = (serving.cpuSeconds() - beforeSeconds) * 1e3;
        List<String> series = text.lines().filter(line -> line.startsWith("kafka_")).toList();
        long logSizes =
            series.stream()
                .filter(line -> line.startsWith("kafka_log_Log_Value{name=\"Size\""))
                .count();
        return new Scrape(cpuMs, series.size(), logSizes);
      }
    }

    @Override
    public void close() throws IOException {
      serving.close();
    }
  }
}
