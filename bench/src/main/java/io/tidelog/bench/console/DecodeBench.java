package io.tidelog.bench.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.bench.load.Serving;
import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.server.TidelogServer;
import io.tidelog.bench.wire.Payload;
import io.tidelog.bench.wire.Pipeline;
import io.tidelog.bench.wire.ProduceWork;
import io.tidelog.bench.wire.Topic;
import io.tidelog.testkit.Ports;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.HdrHistogram.Histogram;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * Measures {@code consume --decode} beside plain {@code consume}, and a producer's latency while
 * the console filters 1 GiB of Avro records. The schema is in the topic _schemas.
 */
public final class DecodeBench {
  private static final String TOPIC = "orders";
  private static final int BATCH_RECORDS = 1000;
  private static final String SCHEMA =
      """
      {"type":"record","name":"Order","fields":[{"name":"id","type":"long"},\
      {"name":"customer","type":"string"},{"name":"total","type":"double"},\
      {"name":"status","type":{"type":"enum","name":"Status","symbols":["PAID","FAILED"]}},\
      {"name":"at","type":{"type":"long","logicalType":"timestamp-millis"}},\
      {"name":"note","type":["null","string"]}]}\
      """;
  private static final Pattern PAGE_END =
      Pattern.compile("\"cursor\":\"(\\d+)\".*\"remaining\":(\\d+)");

  /** 10 us is 100,000 records a second. It includes the startup of the command. */
  private static final Figure PER_RECORD =
      Figure.of("time per record", "us").besideBaseline().valueAtMost(10);

  private static final Figure P99 = Figure.of("produce p99", "us").besideBaseline();
  private static final Figure MAX =
      Figure.of("slowest produce", "ms").besideBaseline().valueAtMost(100);

  private final Path launcher;
  private final boolean isTrial;
  private final Report report;
  private final TidelogWithConsole console;

  private DecodeBench(Path launcher, boolean isTrial, Report report) throws IOException {
    this.launcher = launcher;
    this.isTrial = isTrial;
    this.report = report;
    this.console =
        new TidelogWithConsole(
            new TidelogServer(launcher), Ports.free(), Map.of("TIDELOG_HEAP", "256m"));
  }

  /** Measures, and returns the exit code. */
  public static int run(boolean isTrial) throws Exception {
    Report report = Report.begin(Checkout.JAVA, isTrial ? "decode, try" : "decode");
    try {
      new DecodeBench(Checkout.LAUNCHER, isTrial, report).measure();
    } catch (Exception e) {
      report.failed("the run", e);
    }
    if (!isTrial && !report.isEmpty()) {
      report.write(Checkout.RESULTS, "decode");
    }
    return report.isWhole() ? 0 : 1;
  }

  private void measure() throws Exception {
    try (Scratch scratch = new Scratch();
        Serving serving = Serving.start(console, scratch.folder("decode"), Plan.FULL)) {
      console.awaitConsole();
      int port = serving.server().port();
      String key = "{\"keytype\":\"SCHEMA\",\"subject\":\"orders-value\",\"version\":1}";
      String value = "{\"id\":1,\"schema\":\"" + SCHEMA.replace("\"", "\\\"") + "\"}";
      append(
          serving,
          Topic.create(port, "_schemas", 1, Map.of()),
          batch(
              new SimpleRecord(
                  System.currentTimeMillis(), key.getBytes(UTF_8), value.getBytes(UTF_8))),
          1);
      Topic topic = Topic.create(port, TOPIC, 1, Map.of());
      // consume reads the small records at the start. The search reads these and the larger ones.
      int small = isTrial ? 200_000 : 2_000_000;
      append(serving, topic, paid(0), small / BATCH_RECORDS);
      append(serving, topic, paid(200), (isTrial ? 32 << 20 : 1 << 30) / paid(200).sizeInBytes());
      append(serving, topic, batch(order(0, true, 0)), 1);

      measureConsume(
          port, small, Files.createDirectories(scratch.folder("output")).resolve("records"));
      measureSearch(serving);
    }
  }

  private static SimpleRecord order(int n, boolean hasFailed, int noteBytes) {
    byte[] customer = ("customer-" + n).getBytes(UTF_8);
    ByteBuffer value = ByteBuffer.allocate(64 + noteBytes).put((byte) 0).putInt(1);
    ByteUtils.writeVarlong(1_000_000L + n, value);
    ByteUtils.writeVarint(customer.length, value);
    value.put(customer).putLong(Long.reverseBytes(Double.doubleToLongBits(n / 100.0)));
    ByteUtils.writeVarint(hasFailed ? 1 : 0, value);
    ByteUtils.writeVarlong(1_717_156_800_000L + n, value);
    ByteUtils.writeVarint(noteBytes == 0 ? 0 : 1, value);
    if (noteBytes > 0) {
      ByteUtils.writeVarint(noteBytes, value);
      value.put("n".repeat(noteBytes).getBytes(UTF_8));
    }
    return new SimpleRecord(
        System.currentTimeMillis(), null, Arrays.copyOf(value.array(), value.position()));
  }

  private static MemoryRecords paid(int noteBytes) {
    SimpleRecord[] records = new SimpleRecord[BATCH_RECORDS];
    Arrays.setAll(records, n -> order(n, false, noteBytes));
    return batch(records);
  }

  private static MemoryRecords batch(SimpleRecord... records) {
    return MemoryRecords.withRecords(Compression.NONE, records);
  }

  private static void append(Serving serving, Topic topic, MemoryRecords batch, long times)
      throws IOException {
    new Pipeline(serving.connect(1), ProduceWork.inTurn(topic, batch), 8)
        .run(Duration.ofMinutes(10), times);
  }

  private void measureConsume(int port, int count, Path output) throws Exception {
    List<Double> decoded = new ArrayList<>();
    List<Double> raw = new ArrayList<>();
    for (int pair = 0; pair < (isTrial ? 1 : 3); pair++) {
      raw.add(consume(port, count, output));
      decoded.add(consume(port, count, output, "--decode"));
      try (BufferedReader lines = Files.newBufferedReader(output)) {
        if (lines.lines().filter(line -> line.contains("\"status\":\"PAID\"")).count() != count) {
          throw new IOException("consume did not decode " + count + " records");
        }
      }
    }
    report.add(new Comparison("consume-decode", PER_RECORD, decoded, raw));
  }

  /** Returns microseconds per record. */
  private double consume(int port, int count, Path output, String... options) throws Exception {
    List<String> command =
        new ArrayList<>(List.of(launcher.toString(), "consume", TOPIC, "--from", "earliest"));
    command.addAll(List.of("--bootstrap-server", "127.0.0.1:" + port, "--count", "" + count));
    command.addAll(List.of(options));
    Files.deleteIfExists(output);
    long startNs = System.nanoTime();
    Process process =
        new ProcessBuilder(command)
            .redirectOutput(output.toFile())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    if (process.waitFor() != 0) {
      throw new IOException(command + " ended with exit code " + process.exitValue());
    }
    return (System.nanoTime() - startNs) / 1e3 / count;
  }

  private void measureSearch(Serving serving) throws Exception {
    ProduceWork work = ProduceWork.inTurn(serving.topic(1), Payload.ONE_KIB.batch());
    Duration span = Duration.ofMillis(isTrial ? 200 : 3000);
    produce(serving, work, span);
    Histogram quiet = produce(serving, work, span);
    FutureTask<Void> search = new FutureTask<>(this::search);
    long startNs = System.nanoTime();
    new Thread(search, "search").start();
    Histogram busy = produce(serving, work, Duration.ofMillis(100));
    while (!search.isDone()) {
      busy.add(produce(serving, work, Duration.ofMillis(100)));
    }
    search.get();
    System.out.printf("The search took %.1f s.%n", (System.nanoTime() - startNs) / 1e9);
    report.add(new Comparison("filter-bystander", P99, at(99, 1e3, busy), at(99, 1e3, quiet)));
    report.add(new Comparison("filter-bystander", MAX, at(100, 1e6, busy), at(100, 1e6, quiet)));
  }

  private static Histogram produce(Serving serving, ProduceWork work, Duration span)
      throws IOException {
    return new Pipeline(serving.connect(1), work, 1).run(span, Long.MAX_VALUE).latenciesNs();
  }

  private static List<Double> at(double percentile, double unitNs, Histogram latencies) {
    return List.of(latencies.getValueAtPercentile(percentile) / unitNs);
  }

  /** Follows the cursor as the page does. Only the last record matches. */
  private Void search() throws IOException {
    String url =
        "http://127.0.0.1:%d/api/topics/%s/records?order=oldest&filter=value.status%%3DFAILED&cursor="
            .formatted(console.consolePort(), TOPIC);
    String cursor = "0";
    while (true) {
      String page;
      try (InputStream in =
          URI.create(url + cursor).toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
        page = new String(in.readAllBytes(), UTF_8);
      }
      Matcher end = PAGE_END.matcher(page);
      if (!end.find() || end.group(2).equals("0") != page.contains("FAILED")) {
        throw new IOException("The search returned " + page);
      }
      if (end.group(2).equals("0")) {
        return null;
      }
      cursor = end.group(1);
    }
  }
}
