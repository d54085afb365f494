package io.tidelog.bench;

import io.tidelog.bench.load.ShareConsume;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Pairs;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.server.ConfiguredTidelog;
import io.tidelog.bench.server.KafkaServer;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.Server;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Measures share consumers on Tidelog and on Apache Kafka. */
public final class SharesBench {
  private static final List<ShareConsume> LOADS =
      List.of(
          new ShareConsume(1, false),
          new ShareConsume(16, false),
          new ShareConsume(1, true),
          new ShareConsume(16, true));

  private static final Plan FULL = plan("full", 5, 3_000, 1_000);
  private static final Plan TRY = plan("try", 1, 50, 50);

  /** With the default heartbeat of 5 s, members would wait that long for their assignment. */
  private static final Map<String, String> SETTINGS =
      Map.of(
          "share.coordinator.state.topic.replication.factor", "1",
          "share.coordinator.state.topic.min.isr", "1",
          "group.share.min.heartbeat.interval.ms", "1000",
          "group.share.heartbeat.interval.ms", "1000");

  private SharesBench() {}

  private static Plan plan(String name, int pairs, long warmUpMs, long spanMs) {
    Plan.Times times =
        new Plan.Times(Duration.ofMillis(warmUpMs), Duration.ofMillis(spanMs), Duration.ZERO);
    return new Plan(name, pairs, times, Plan.FULL.sizes());
  }

  /** Measures, and returns the exit code. */
  public static int run(boolean isTrial) throws Exception {
    Plan plan = isTrial ? TRY : FULL;
    Path java = Checkout.JAVA;
    Server tidelog = new ConfiguredTidelog(Checkout.LAUNCHER, node -> node.with(SETTINGS));
    Server kafka =
        new KafkaServer(java, System.getProperty("java.class.path"), node -> node.with(SETTINGS));
    Report report = Report.begin(java, plan.name() + ", " + plan.pairs() + " pairs");
    try (Scratch scratch = new Scratch();
        RunningServer our = RunningServer.startNew(tidelog, scratch.folder("tidelog"));
        RunningServer their = RunningServer.startNew(kafka, scratch.folder("kafka"))) {
      for (ShareConsume load : LOADS) {
        try {
          new Pairs(plan).run(load, our, their).forEach(report::add);
        } catch (Exception e) {
          report.failed(load.name(), e);
        }
      }
    }
    if (plan.equals(FULL) && !report.isEmpty()) {
      report.write(Checkout.RESULTS, "shares");
    }
    return report.isWhole() ? 0 : 1;
  }
}
