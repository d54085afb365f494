package io.tidelog.bench.tiered;

import io.tidelog.bench.result.ResultFile;
import io.tidelog.bench.result.Surroundings;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.server.ConfiguredTidelog;
import io.tidelog.bench.server.KafkaServer;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.Server;
import io.tidelog.bench.server.TidelogServer;
import io.tidelog.bench.tiered.ManySegments.Startup;
import io.tidelog.bench.wire.Payload;
import io.tidelog.bench.wire.Topic;
import io.tidelog.testkit.S3Server;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.ToDoubleFunction;
import org.apache.kafka.clients.admin.OffsetSpec;

/**
 * Measures startup with many remote segments, and one consumer that reads from an S3 server whose
 * requests take 30 ms longer. Kafka uses the same store, through Tidelog's plugin jar.
 */
public final class TieredBench {
  private static final Duration DELAY = Duration.ofMillis(30);
  private static final int RECORDS_PER_MIB = 1024;
  private static final Map<String, String> PROMPT_TIERING =
      Map.of(
          "remote.log.manager.task.interval.ms", "500",
          "log.retention.check.interval.ms", "500",
          "log.initial.task.delay.ms", "500");

  private record Size(int samples, int segments, int segmentMiB, int tidelogMiB, int kafkaMiB) {}

  private record Read(double mibPerSecond, double getsPerGiB, double bareMibPerSecond) {}

  private static final Size FULL = new Size(3, 100_000, 128, 1024, 256);
  private static final Size TRY = new Size(1, 1000, 16, 96, 32);

  private final Path launcher;
  private final Size size;
  private final Scratch scratch;
  private final List<String> table = new ArrayList<>();

  private TieredBench(Path launcher, Size size, Scratch scratch) {
    this.launcher = launcher;
    this.size = size;
    this.scratch = scratch;
  }

  /** Measures, and returns the exit code. */
  public static int run(Path pluginJar, boolean isTrial) throws Exception {
    if (!S3Server.isInstalled()) {
      throw new IllegalStateException(S3Server.MISSING);
    }
    Size size = isTrial ? TRY : FULL;
    Map<String, String> facts = Surroundings.look(Checkout.JAVA);
    try (Scratch scratch = new Scratch()) {
      TieredBench bench = new TieredBench(Checkout.LAUNCHER, size, scratch);
      bench.add("| figure | value | target | met |");
      bench.add("| --- | ---: | --- | --- |");
      bench.measureStartup();
      bench.measureReads(Checkout.JAVA, pluginJar.toAbsolutePath());
      if (size.equals(FULL)) {
        Path stem = ResultFile.stem(Checkout.RESULTS, "tiered");
        ResultFile.writeTable(stem, facts, bench.table);
        System.out.println("\nwritten to " + stem + ".md");
      }
    }
    return 0;
  }

  private void measureStartup() throws Exception {
    ManySegments one = ManySegments.create(launcher, scratch.folder("one"), 1);
    ManySegments many = ManySegments.create(launcher, scratch.folder("many"), size.segments);
    List<Startup> before = new ArrayList<>();
    List<Startup> after = new ArrayList<>();
    for (int i = 0; i < size.samples; i++) {
      before.add(one.start());
      after.add(many.start());
    }
    String with = "startup with " + size.segments + " remote segments, more than with one: ";
    double first = median(after, Startup::firstRecordMs) - median(before, Startup::firstRecordMs);
    double known =
        median(after, Startup::segmentsKnownMs) - median(before, Startup::segmentsKnownMs);
    row(
        "startup with one remote segment: ms to the first record",
        median(before, Startup::firstRecordMs));
    row(with + "ms to the first record", first, "under 2000", first < 2000);
    row(with + "ms until all are known", known, "under 2000", known < 2000);
    row(
        with + "resident MiB",
        median(after, Startup::residentMiB) - median(before, Startup::residentMiB));
  }

  private void measureReads(Path java, Path plugin) throws Exception {
    try (S3Server s3 = S3Server.start(scratch.folder("s3"));
        SlowProxy proxy = new SlowProxy(s3.port(), DELAY)) {
      Map<String, String> ours = settings(s3, proxy, "tidelog.remote.", "tidelog");
      // Smaller than the topic, so that no sample is served from the cache of an earlier one.
      ours.put("tidelog.remote.cache.bytes", "" + ((long) size.tidelogMiB << 19));
      Server tidelog = new ConfiguredTidelog(launcher, node -> node.with(ours));
      List<Read> reads = read(tidelog, "tidelog", size.tidelogMiB, size.samples, proxy);
      double rate = median(reads, Read::mibPerSecond);
      double gets = median(reads, Read::getsPerGiB);
      double share = median(reads, read -> read.mibPerSecond / read.bareMibPerSecond);
      row("remote read, Tidelog: MiB/s", rate);
      row("remote read, Tidelog: GETs per GiB", gets, "at most 300", gets <= 300);
      row("bare parallel download: MiB/s", median(reads, Read::bareMibPerSecond));
      row("Tidelog / bare download", share, "at least 0.6", share >= 0.6);
      row("the same consumer with local segments: MiB/s", readLocal(new TidelogServer(launcher)));

      Map<String, String> theirs = settings(s3, proxy, "rsm.config.", "kafka");
      theirs.put("remote.log.storage.system.enable", "true");
      theirs.put(
          "remote.log.storage.manager.class.name",
          "io.tidelog.tiered.layout.TidelogRemoteStorageManager");
      theirs.put("remote.log.storage.manager.class.path", plugin.toString());
      theirs.put("remote.log.metadata.manager.listener.name", "PLAINTEXT");
      theirs.put("rlmm.config.remote.log.metadata.topic.replication.factor", "1");
      theirs.put("rlmm.config.remote.log.metadata.topic.min.isr", "1");
      Server kafka =
          new KafkaServer(java, System.getProperty("java.class.path"), node -> node.with(theirs));
      Read other = read(kafka, "kafka", size.kafkaMiB, 1, proxy).get(0);
      row("remote read, Kafka: MiB/s", other.mibPerSecond);
      row("remote read, Kafka: GETs per GiB", other.getsPerGiB);
      double ratio = rate / other.mibPerSecond;
      row("Tidelog / Kafka", ratio, "at least 3", ratio >= 3);
    }
  }

  private static Map<String, String> settings(
      S3Server s3, SlowProxy proxy, String names, String prefix) {
    Map<String, String> settings = new HashMap<>(s3.settings(names, prefix));
    settings.put(names + "s3.endpoint", proxy.endpoint());
    settings.putAll(PROMPT_TIERING);
    return settings;
  }

  /** The consumer's own limit, in MiB/s. */
  private double readLocal(Server server) throws Exception {
    try (RunningServer running = RunningServer.startNew(server, scratch.folder("local"))) {
      TieredTopic topic = new TieredTopic(Topic.create(running.port(), "local", 1, Map.of()));
      long records = (long) size.tidelogMiB * RECORDS_PER_MIB;
      topic.produce(records, Payload.ONE_KIB.value(new Random(1)));
      List<Double> rates = new ArrayList<>();
      for (int i = 0; i <= size.samples; i++) {
        rates.add(topic.consume(records));
      }
      return median(rates.subList(1, rates.size()), rate -> rate);
    }
  }

  /** The first pass is a warm-up, and is not returned. */
  private List<Read> read(Server server, String prefix, int mib, int samples, SlowProxy proxy)
      throws Exception {
    try (RunningServer running = RunningServer.startNew(server, scratch.folder(prefix))) {
      Map<String, String> configs =
          Map.of(
              "remote.storage.enable", "true",
              "segment.bytes", "" + (size.segmentMiB << 20),
              "local.retention.bytes", "1");
      TieredTopic topic = new TieredTopic(Topic.create(running.port(), "read", 1, configs));
      long records = (long) mib * RECORDS_PER_MIB;
      // One segment more, which may stay local.
      topic.produce(
          records + (long) size.segmentMiB * RECORDS_PER_MIB, Payload.ONE_KIB.value(new Random(1)));
      topic.awaitOffset(running, OffsetSpec.earliestLocal(), records);
      List<Read> reads = new ArrayList<>();
      for (int i = 0; i <= samples; i++) {
        long getsBefore = proxy.gets();
        double rate = topic.consume(records);
        double gets = (proxy.gets() - getsBefore) * 1024.0 / mib;
        reads.add(
            new Read(
                rate,
                gets,
                BareDownload.run(
                    proxy.endpoint() + "/" + S3Server.BUCKET, prefix, Optional.empty())));
      }
      return reads.subList(1, reads.size());
    }
  }

  private static <T> double median(List<T> samples, ToDoubleFunction<T> figure) {
    return samples.stream().mapToDouble(figure).sorted().toArray()[samples.size() / 2];
  }

  private void row(String figure, double value) {
    add(String.format(Locale.ROOT, "| %s | %.1f | | |", figure, value));
  }

  private void row(String figure, double value, String target, boolean isMet) {
    add(
        String.format(
            Locale.ROOT, "| %s | %.2f | %s | %s |", figure, value, target, isMet ? "yes" : "NO"));
  }

  private void add(String line) {
    table.add(line);
    System.out.println(line);
  }
}
