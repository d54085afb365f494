package io.tidelog.bench.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.server.Durability;
import io.tidelog.bench.server.ProcessFigures;
import io.tidelog.bench.wire.Pipeline;
import io.tidelog.bench.wire.ProduceWork;
import io.tidelog.bench.wire.RawConnection;
import io.tidelog.bench.wire.Topic;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Measures the schema registry with a heap of 256 MiB: its startup, a lookup beside Apicurio, and
 * the check of produced records.
 */
public final class RegistryBench {
  private static final int SCHEMAS = 10_000;
  private static final int PAIRS = 7;
  private static final int LOOKUPS = 4000;

  private final Report report;
  private final String launcher;
  private final Path data;
  private final int port = Ports.free();
  private final String address = "127.0.0.1:" + Ports.free();
  private Process broker;

  private RegistryBench(Report report, String launcher, Path data) throws IOException {
    this.report = report;
    this.launcher = launcher;
    this.data = data;
  }

  /** Measures, and returns the exit code. */
  public static int run(Path apicurioJar) throws Exception {
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(() ->
                ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly)));
    Report report = Report.begin(Checkout.JAVA, "registry");
    try (Scratch scratch = new Scratch()) {
      RegistryBench bench =
          new RegistryBench(report, Checkout.LAUNCHER.toString(), scratch.folder("registry"));
      bench.measureStartup("empty", "/subjects", 300);
      for (int id = 1; id <= SCHEMAS; id++) {
        register(bench.address, id);
      }
      bench.measureStartup("10000-schemas", "/schemas/ids/" + SCHEMAS, 2000);
      bench.measureProduce();
      bench.measureLookups(Checkout.JAVA.toString(), apicurioJar.toString());
      bench.stop();
    }
    report.write(Checkout.RESULTS, "registry");
    return 0;
  }

  private static void send(String address, String path, String body) throws IOException {
    URLConnection http =
        URI.create("http://" + address + path).toURL().openConnection(Proxy.NO_PROXY);
    http.setRequestProperty("Accept", "application/vnd.schemaregistry.v1+json");
    if (body != null) {
      http.setDoOutput(true);
      http.setRequestProperty("Content-Type", "application/vnd.schemaregistry.v1+json");
      http.getOutputStream().write(body.getBytes(UTF_8));
    }
    try (InputStream in = http.getInputStream()) {
      in.transferTo(OutputStream.nullOutputStream());
    }
  }

  /** A record of 20 fields, about 1 KB. */
  private static void register(String address, int number) throws IOException {
    String fields =
        IntStream.range(0, 20)
            .mapToObj("{'name':'field%d','type':['null','string'],'default':null}"::formatted)
            .collect(Collectors.joining(","));
    String schema = "{'type':'record','name':'R%d','fields':[%s]}".formatted(number, fields);
    send(
        address,
        "/subjects/t" + number + "-value/versions",
        "{\"schema\":\"" + schema.replace("'", "\\\"") + "\"}");
  }

  private void stop() throws InterruptedException {
    if (broker != null) {
      broker.destroy();
      broker.waitFor();
    }
  }

  /** Returns the time of the ready line. */
  private long restart(String... options) throws Exception {
    stop();
    List<String> command =
        new ArrayList<>(
            List.of(launcher, "serve", "--data", data.toString(), "--listen", "127.0.0.1:" + port));
    command.addAll(List.of("--set", Durability.PAGE_CACHE.setting()));
    command.addAll(List.of(options));
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD);
    builder.environment().put("TIDELOG_HEAP", "256m");
    broker = builder.start();
    if (broker.inputReader(UTF_8).readLine() == null) {
      throw new IOException(command + " did not start");
    }
    return System.nanoTime();
  }

  /**
   * The registry listens before the ready line, and so delays it. The other value is a plain start.
   */
  private void measureStartup(String load, String path, double targetMs) throws Exception {
    List<Double> added = new ArrayList<>();
    List<Double> plain = new ArrayList<>();
    List<Double> afterReady = new ArrayList<>();
    for (int pair = 0; pair < PAIRS; pair++) {
      stop();
      long startNs = System.nanoTime();
      plain.add((restart() - startNs) / 1e6);
      stop();
      startNs = System.nanoTime();
      long readyNs = restart("--registry", address);
      send(address, path, null);
      afterReady.add((System.nanoTime() - readyNs) / 1e6);
      added.add((System.nanoTime() - startNs) / 1e6 - plain.get(pair));
    }
    report.add(
        new Comparison(
            load,
            Figure.of("first response after the ready line", "ms")
                .besideBaseline()
                .valueAtMost(targetMs),
            afterReady,
            plain));
    report.add(
        new Comparison(
            load,
            Figure.of("the same after that of a plain start", "ms").besideBaseline(),
            added,
            plain));
  }

  private void measureProduce() throws Exception {
    SimpleRecord[] records = new SimpleRecord[160];
    Arrays.setAll(
        records,
        n ->
            new SimpleRecord(
                System.currentTimeMillis(), ByteBuffer.allocate(100).putInt(1, 1).array()));
    MemoryRecords batch = MemoryRecords.withRecords(Compression.NONE, records);
    List<Topic> topics =
        List.of(
            Topic.create(port, "t1", 1, Map.of("tidelog.schema.validation", "value")),
            Topic.create(port, "plain", 1, Map.of()));
    List<List<Double>> cpu = List.of(new ArrayList<>(), new ArrayList<>());
    ProcessFigures figures = new ProcessFigures(broker.pid());
    int requests = 12_000;
    try (RawConnection connection = RawConnection.to(port)) {
      for (int sample = 0; sample < 2 * (15 + 3); sample++) {
        double before = figures.cpuSeconds();
        new Pipeline(List.of(connection), ProduceWork.inTurn(topics.get(sample % 2), batch), 8)
            .run(Duration.ofMinutes(1), requests);
        cpu.get(sample % 2).add((figures.cpuSeconds() - before) * 1e6 / requests);
      }
    }
    cpu.forEach(samples -> samples.subList(0, 3).clear());
    report.add(
        new Comparison(
            "validated-produce",
            Figure.of("broker CPU", "us/request").besideBaseline().atMost(1.1),
            cpu.get(0),
            cpu.get(1)));
  }

  private void measureLookups(String java, String jar) throws Exception {
    int otherPort = Ports.free();
    String other = "127.0.0.1:" + otherPort + "/apis/ccompat/v7";
    Process apicurio =
        new ProcessBuilder(
                java,
                "-Xmx512m",
                "-Dquarkus.http.host=127.0.0.1",
                "-Dquarkus.http.port=" + otherPort,
                "-Dquarkus.management.host=127.0.0.1",
                "-Dquarkus.management.port=0",
                "-jar",
                jar)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    for (int id = 1; id <= 100; ) {
      try {
        register(other, id);
        id++;
      } catch (ConnectException notYet) {
        if (apicurio.waitFor(200, TimeUnit.MILLISECONDS)) {
          throw notYet;
        }
      }
    }
    List<Double> ours = new ArrayList<>();
    List<Double> theirs = new ArrayList<>();
    for (int pair = 0; pair < 3 + PAIRS; pair++) {
      ours.add(lookUp(address, broker));
      theirs.add(lookUp(other, apicurio));
    }
    apicurio.destroyForcibly().waitFor();
    report.add(
        new Comparison(
            "lookup-beside-apicurio",
            Figure.of("CPU", "us/lookup").besideBaseline().atMost(1),
            ours.subList(3, ours.size()),
            theirs.subList(3, theirs.size())));
  }

  private static double lookUp(String address, Process server) throws IOException {
    ProcessFigures figures = new ProcessFigures(server.pid());
    double before = figures.cpuSeconds();
    for (int i = 0; i < LOOKUPS; i++) {
      send(address, "/schemas/ids/" + (1 + i % 100), null);
    }
    return (figures.cpuSeconds() - before) * 1e6 / LOOKUPS;
  }
}
