package io.tidelog.bench.cluster;

import io.tidelog.bench.cluster.Cluster.Topic;
import io.tidelog.bench.cluster.Contenders.Broker;
import io.tidelog.bench.cluster.Contenders.Contender;
import io.tidelog.bench.cluster.NativeProducer.Counts;
import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.server.Durability;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;

/**
 * What a producer without idempotence gets from three nodes of Tidelog and from three of Kafka. It
 * is librdkafka with its defaults, which sends many requests without waiting for a response.
 *
 * <p>For the duplicates, it writes 1,500 numbered records a second to three partitions, with at
 * most 900 unacknowledged, during each kind of {@link Retries}. A consumer then counts the copies
 * of each number. The load is light, so both clusters run at the same time. A request has about ten
 * records, and chance decides whether an event hits one, so small differences mean nothing.
 *
 * <p>For the throughput, it writes records of 1 KiB to 30 partitions as fast as it can, without a
 * fault. The clusters take turns, after one pair that does not count. With the producer's default
 * queue the requests are large; with a short queue each has few records, and latency decides.
 */
public final class DuplicatesBench {
  private static final Figure DUPLICATES = Figure.of("duplicates", "records").atMost(1);
  private static final Figure THROUGHPUT = Figure.of("throughput", "records/s").atLeast(1);

  private static final int PARTITIONS = 30;
  private static final int DEFAULT_QUEUE = 100_000;
  private static final int SHORT_QUEUE = 300;

  private record Plan(int elections, int pauses, int pairs, int sampleSeconds) {
    static final Plan FULL = new Plan(60, 4, 3, 2);
    static final Plan TRY = new Plan(3, 1, 1, 1);
  }

  private interface Event {
    Counts on(Retries retries) throws Exception;
  }

  private final Cluster tidelog;
  private final Cluster kafka;
  private final Links links;
  private final Report report;

  private DuplicatesBench(Cluster tidelog, Cluster kafka, Links links, Report report) {
    this.tidelog = tidelog;
    this.kafka = kafka;
    this.links = links;
    this.report = report;
  }

  /** Measures, and returns the exit code. It is 1 if Tidelog loses an acknowledged record. */
  public static int run(boolean isTrial) throws Exception {
    Links links = Links.inOwnNetwork();
    Plan plan = isTrial ? Plan.TRY : Plan.FULL;
    ClusterOptions options = new ClusterOptions();
    options.settings.put("auto.leader.rebalance.enable", "false");
    if (isTrial) {
      options.settings.put("replica.lag.time.max.ms", "6000");
    }
    Report report =
        Report.begin(
            Checkout.JAVA,
            "%d elections, %d pauses of a follower, one broken link; %d pairs of %d s"
                .formatted(plan.elections, plan.pauses, plan.pairs, plan.sampleSeconds));
    try (Scratch scratch = new Scratch()) {
      Contenders contenders = new Contenders(options, scratch.folder("keys"));
      try (Cluster kafka =
              contenders.start(
                  new Contender(Broker.KAFKA, Durability.PAGE_CACHE),
                  scratch.folder("kafka"),
                  Links::identify);
          Cluster tidelog =
              contenders.start(
                  new Contender(Broker.TIDELOG, Durability.PAGE_CACHE),
                  scratch.folder("tidelog"),
                  Links::identify)) {
        new DuplicatesBench(tidelog, kafka, links, report).measure(plan);
      } catch (Exception e) {
        report.failed("the remaining loads", e);
      }
    }
    if (!isTrial) {
      report.write(Checkout.RESULTS, "duplicates");
    }
    return report.isWhole() ? 0 : 1;
  }

  private void measure(Plan plan) throws Exception {
    tidelog.awaitNodes();
    kafka.awaitNodes();
    count("elections", retries -> retries.elections(plan.elections));
    count("slow-follower", retries -> retries.slowFollower(plan.pauses));
    count("broken-link", Retries::brokenLink);
    tidelog.awaitAllInSync();
    kafka.awaitAllInSync();
    compareThroughput("default-queue", DEFAULT_QUEUE, plan);
    compareThroughput("queue-of-" + SHORT_QUEUE, SHORT_QUEUE, plan);
  }

  private void count(String load, Event event) throws Exception {
    FutureTask<Counts> other = new FutureTask<>(() -> event.on(new Retries(kafka, links)));
    new Thread(other, "kafka").start();
    Counts ours = event.on(new Retries(tidelog, links));
    Counts theirs = other.get();
    report.add(
        new Comparison(
            load,
            DUPLICATES,
            List.of((double) ours.duplicates()),
            List.of((double) theirs.duplicates())));
    report.note("records, " + load, "Tidelog " + describe(ours) + "; Kafka " + describe(theirs));
    if (ours.lost() > 0) {
      report.failed(load, new IOException("Tidelog lacks " + ours.lost() + " records"));
    }
  }

  private static String describe(Counts counts) {
    return "%d acknowledged, %d lost, %d rejected"
        .formatted(counts.acknowledged(), counts.lost(), counts.rejected());
  }

  private void compareThroughput(String load, int queue, Plan plan) throws Exception {
    List<Double> ours = new ArrayList<>();
    List<Double> theirs = new ArrayList<>();
    for (int pair = 0; pair <= plan.pairs; pair++) {
      for (Cluster cluster : pair % 2 == 0 ? List.of(kafka, tidelog) : List.of(tidelog, kafka)) {
        Topic topic = cluster.createTopic(PARTITIONS);
        double rate = NativeProducer.recordsPerSecond(cluster, topic, plan.sampleSeconds, queue);
        cluster.delete(topic);
        if (pair > 0) {
          (cluster.equals(tidelog) ? ours : theirs).add(rate);
        }
      }
    }
    report.add(new Comparison(load, THROUGHPUT, ours, theirs));
  }
}
