package io.tidelog.bench.tiered;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.bench.profile.CostTable;
import io.tidelog.bench.profile.Profiler;
import io.tidelog.bench.result.ResultFile;
import io.tidelog.bench.result.Surroundings;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.server.ConfiguredTidelog;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.wire.Payload;
import io.tidelog.bench.wire.Topic;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.S3Server;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.utils.Utils;

/** Measures a broker with a backup beside one without, and a restore beside a bare download. */
public final class BackupBench {
  private static final int PAIRS = 5;
  private static final int DEFAULT_INTERVAL_MS = 10_000;

  /** For the figures that need many points. */
  private static final int SHORT_INTERVAL_MS = 2_000;

  private static final int SMALL_PARTITIONS = 1_000;
  private static final int SAMPLE_RECORDS = 256 << 10;
  private static final int RECORDS_PER_SECOND = 5_000;
  private static final int WIDE_PARTITIONS = 2_000;
  private static final int WIDE_POINTS = 18;
  private static final byte[] VALUE = Payload.ONE_KIB.value(new Random(1));

  private final Path launcher;
  private final Scratch scratch;
  private final MedianTable table = new MedianTable();
  private int metricsPort;
  private int intervalMs;

  private BackupBench(Path launcher, Scratch scratch) {
    this.launcher = launcher;
    this.scratch = scratch;
  }

  /** Measures, and returns the exit code. */
  public static int run(List<String> parts) throws Exception {
    Map<String, String> facts = Surroundings.look(Checkout.JAVA);
    try (Scratch scratch = new Scratch();
        S3Server s3 = S3Server.start(scratch.folder("s3"))) {
      BackupBench bench = new BackupBench(Checkout.LAUNCHER, scratch);
      if (parts.isEmpty() || parts.contains("directory")) {
        bench.measureCpu("directory", bench.inDirectory("store"), 1.3);
      }
      if (parts.isEmpty() || parts.contains("s3")) {
        bench.measureCpu("S3", s3.settings("tidelog.backup.", "backup"), 1.7);
      }
      if (parts.isEmpty() || parts.contains("restore")) {
        bench.measureRestore("one partition", s3, 1, 8 * SAMPLE_RECORDS);
        bench.measureRestore("1,000 small partitions", s3, SMALL_PARTITIONS, SAMPLE_RECORDS);
      }
      if (parts.isEmpty() || parts.contains("points")) {
        bench.measureLatency("directory", bench.inDirectory("paced-store"));
        bench.measureLatency("S3", s3.settings("tidelog.backup.", "paced"));
        bench.measureRequests();
      }
      bench.table.write("backup", facts);
    }
    return 0;
  }

  /**
   * Pairs the CPU of a broker that has a backup with another build's, and returns the exit code.
   */
  public static int beside(Path otherLauncher, List<String> stores) throws Exception {
    Map<String, String> facts = Surroundings.look(Checkout.JAVA);
    facts.put("beside", otherLauncher.getParent().getFileName().toString());
    try (Scratch scratch = new Scratch();
        S3Server s3 = S3Server.start(scratch.folder("s3"))) {
      BackupBench ours = new BackupBench(Checkout.LAUNCHER, scratch);
      BackupBench theirs = new BackupBench(otherLauncher, scratch);
      if (stores.isEmpty() || stores.contains("directory")) {
        ours.pairCpu("directory", ours.inDirectory("ours"), theirs, theirs.inDirectory("theirs"));
      }
      if (stores.isEmpty() || stores.contains("s3")) {
        String prefix = "tidelog.backup.";
        ours.pairCpu("S3", s3.settings(prefix, "ours"), theirs, s3.settings(prefix, "theirs"));
      }
      ours.table.write("backup-baseline", facts);
    }
    return 0;
  }

  private void pairCpu(
      String name, Map<String, String> store, BackupBench other, Map<String, String> otherStore)
      throws Exception {
    try (RunningServer ours = start("ours-" + name, store, DEFAULT_INTERVAL_MS);
        RunningServer theirs = other.start("theirs-" + name, otherStore, DEFAULT_INTERVAL_MS)) {
      Topic ourTopic = Topic.create(ours.port(), "load", 1, Map.of());
      Topic theirTopic = Topic.create(theirs.port(), "load", 1, Map.of());
      List<Double> ratios = new ArrayList<>();
      for (int pair = -2; pair < PAIRS; pair++) {
        ratios.add(cpuSeconds(ours, ourTopic, true) / other.cpuSeconds(theirs, theirTopic, true));
      }
      table.add(
          name + ": broker CPU with backup / the other build's",
          ratios.subList(ratios.size() - PAIRS, ratios.size()),
          "at most 1.05");
    }
  }

  /** Profiles a backup to these kinds of store, or to both, and returns the exit code. */
  public static int profile(List<String> stores) throws Exception {
    Map<String, String> facts = Surroundings.look(Checkout.JAVA);
    CostTable costs = new CostTable();
    try (Scratch scratch = new Scratch();
        S3Server s3 = S3Server.start(scratch.folder("s3"))) {
      BackupBench bench = new BackupBench(Checkout.LAUNCHER, scratch);
      if (stores.isEmpty() || stores.contains("directory")) {
        bench.takeProfile("backup-directory", bench.inDirectory("store"), costs);
      }
      if (stores.isEmpty() || stores.contains("s3")) {
        bench.takeProfile("backup-s3", s3.settings("tidelog.backup.", "backup"), costs);
      }
    }
    ResultFile.writeTable(ResultFile.stem(Checkout.RESULTS, "backup-profile"), facts, costs.rows());
    return 0;
  }

  private void takeProfile(String name, Map<String, String> store, CostTable costs)
      throws Exception {
    try (RunningServer server = start(name, store, DEFAULT_INTERVAL_MS)) {
      Topic topic = Topic.create(server.port(), "load", 1, Map.of());
      Profiler profiler = Profiler.create(server.pid(), scratch.folder(name + "-profiler"));
      for (int sample = -2; sample < PAIRS; sample++) {
        if (sample == 0) {
          profiler.start();
        }
        produce(topic, SAMPLE_RECORDS);
        awaitPoint();
      }
      costs.collect(name, profiler);
    }
  }

  private Map<String, String> inDirectory(String name) throws IOException {
    return Map.of("tidelog.backup.location", scratch.folder(name).toUri().toString());
  }

  private RunningServer start(String name, Map<String, String> store, int everyMs)
      throws Exception {
    intervalMs = everyMs;
    metricsPort = Ports.free();
    Map<String, String> settings = new HashMap<>(store);
    settings.put("tidelog.backup.interval.ms", "" + intervalMs);
    settings.put("tidelog.metrics.address", "127.0.0.1:" + metricsPort);
    return RunningServer.startNew(
        new ConfiguredTidelog(launcher, node -> node.with(settings)), scratch.folder(name));
  }

  private void measureCpu(String name, Map<String, String> store, double target) throws Exception {
    try (RunningServer without = start("without-" + name, Map.of(), DEFAULT_INTERVAL_MS);
        RunningServer with = start("with-" + name, store, DEFAULT_INTERVAL_MS)) {
      Topic plain = Topic.create(without.port(), "load", 1, Map.of());
      Topic backedUp = Topic.create(with.port(), "load", 1, Map.of());
      List<Double> ratios = new ArrayList<>();
      List<Double> added = new ArrayList<>();
      for (int pair = -2; pair < PAIRS; pair++) {
        double before = cpuSeconds(without, plain, false);
        double after = cpuSeconds(with, backedUp, true);
        if (pair >= 0) {
          ratios.add(after / before);
          added.add((after - before) * (1 << 20) / SAMPLE_RECORDS);
        }
      }
      table.add(name + ": broker CPU with backup / without", ratios, "at most " + target);
      table.add(name + ": added CPU, s/GiB", added, "");
    }
  }

  private void measureLatency(String name, Map<String, String> store) throws Exception {
    try (RunningServer without = start("paced-without-" + name, Map.of(), SHORT_INTERVAL_MS);
        RunningServer with = start("paced-with-" + name, store, SHORT_INTERVAL_MS)) {
      Topic plain = Topic.create(without.port(), "load", 1, Map.of());
      Topic backedUp = Topic.create(with.port(), "load", 1, Map.of());
      List<Double> added = new ArrayList<>();
      for (int pair = -2; pair < PAIRS; pair++) {
        added.add(-p99Ms(plain) + p99Ms(backedUp));
      }
      table.add(
          name + ": added p99 at 5,000 records/s, ms",
          added.subList(added.size() - PAIRS, added.size()),
          "at most 2");
    }
  }

  private static void produce(Topic topic, int records) throws Exception {
    try (KafkaProducer<byte[], byte[]> producer = TieredTopic.producer(topic.port(), 16 << 10)) {
      for (int i = 1; i < records; i++) {
        Future<?> unused = producer.send(new ProducerRecord<>(topic.name(), VALUE));
      }
      producer.send(new ProducerRecord<>(topic.name(), VALUE)).get();
    }
  }

  private double cpuSeconds(RunningServer server, Topic topic, boolean isBackedUp)
      throws Exception {
    double before = server.figures().cpuSeconds();
    produce(topic, SAMPLE_RECORDS);
    if (isBackedUp) {
      awaitPoint();
    }
    return server.figures().cpuSeconds() - before;
  }

  /** Over one interval, which has one point. */
  private static double p99Ms(Topic topic) throws Exception {
    long[] latenciesNs = new long[RECORDS_PER_SECOND * SHORT_INTERVAL_MS / 1000];
    try (KafkaProducer<byte[], byte[]> producer = TieredTopic.producer(topic.port(), 16 << 10)) {
      producer.send(new ProducerRecord<>(topic.name(), VALUE)).get();
      long startNs = System.nanoTime();
      for (int i = 0; i < latenciesNs.length; i++) {
        int index = i;
        long dueNs = startNs + i * (1_000_000_000L / RECORDS_PER_SECOND);
        LockSupport.parkNanos(dueNs - System.nanoTime());
        Future<?> unused =
            producer.send(
                new ProducerRecord<>(topic.name(), VALUE),
                (stored, failure) ->
                    latenciesNs[index] =
                        failure == null ? System.nanoTime() - dueNs : Long.MAX_VALUE);
      }
    }
    Arrays.sort(latenciesNs);
    return latenciesNs[latenciesNs.length * 99 / 100] / 1e6;
  }

  private void measureRestore(String name, S3Server s3, int partitions, int records)
      throws Exception {
    String prefix = "restore-" + partitions + "-partitions";
    Map<String, String> settings = s3.settings("tidelog.backup.", prefix);
    try (RunningServer server = start(prefix, settings, DEFAULT_INTERVAL_MS)) {
      produce(Topic.create(server.port(), "load", partitions, Map.of()), records);
      awaitPoint();
      server.kill();
      Utils.delete(server.data().toFile());
    }
    new RestorePairs(s3, prefix, scratch, table).measure(name, 3, partitions);
  }

  private void measureRequests() throws Exception {
    try (RunningServer server = start("wide", inDirectory("wide-store"), SHORT_INTERVAL_MS)) {
      Topic topic = Topic.create(server.port(), "wide", WIDE_PARTITIONS, Map.of());
      List<Double> requests = new ArrayList<>();
      try (KafkaProducer<byte[], byte[]> producer = TieredTopic.producer(topic.port(), 2048)) {
        awaitPoint();
        for (int point = 0; point < WIDE_POINTS; point++) {
          double before = metric("requests_total");
          for (int partition = 0; partition < WIDE_PARTITIONS; partition++) {
            Future<?> unused =
                producer.send(new ProducerRecord<>(topic.name(), partition, null, VALUE));
          }
          producer.flush();
          awaitPoint();
          requests.add(metric("requests_total") - before);
        }
      }
      table.add("requests for a point with 2,000 active partitions", requests, "under 20");
      double before = metric("uploaded_bytes_total");
      awaitPoint();
      awaitPoint();
      table.add(
          "bytes that an idle node uploads", List.of(metric("uploaded_bytes_total") - before), "0");
    }
  }

  /** Until the newest point has all that is produced now. */
  private void awaitPoint() throws IOException {
    long startNs = System.nanoTime();
    for (int i = 0; i < 300; i++) {
      double sinceSeconds = (System.nanoTime() - startNs) / 1e9;
      double ageSeconds = metric("age_seconds");
      if (sinceSeconds > ageSeconds) {
        return;
      }
      // Seldom, because the broker's CPU for a scrape counts as the backup's.
      long dueMs = intervalMs - (long) (ageSeconds * 1000);
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(Math.max(0, dueMs) + 600));
    }
    throw new IOException("No restore point was written");
  }

  private double metric(String name) throws IOException {
    try (InputStream in =
        URI.create("http://127.0.0.1:" + metricsPort + "/metrics")
            .toURL()
            .openConnection(java.net.Proxy.NO_PROXY)
            .getInputStream()) {
      return numberAfter("\ntidelog_backup_" + name + " ", new String(in.readAllBytes(), UTF_8));
    }
  }

  static double numberAfter(String label, String text) {
    String number =
        Pattern.compile(label + "(\\S+)")
            .matcher(text)
            .results()
            .findFirst()
            .orElseThrow()
            .group(1);
    // Prometheus has its own spelling for the age of a backup without a restore point.
    return number.equals("+Inf") ? Double.POSITIVE_INFINITY : Double.parseDouble(number);
  }
}
