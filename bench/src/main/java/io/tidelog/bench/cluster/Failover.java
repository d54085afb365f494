package io.tidelog.bench.cluster;

import io.tidelog.bench.cluster.Cluster.Topic;
import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.ThreeNodes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Kills a node that leads a third of the partitions, under a Java producer with its defaults. The
 * pause is the longest time that a record waited for its acknowledgement.
 */
final class Failover {
  private static final Figure MEDIAN = Figure.of("median pause", "ms").valueAtMost(3000);
  private static final Figure LONGEST = Figure.of("longest pause", "ms").valueAtMost(5000);
  static final List<Figure> FIGURES = List.of(MEDIAN, LONGEST);

  private static final int PARTITIONS = 6;
  private static final int VALUE_BYTES = 1024;
  private static final int PER_SECOND = 200;
  private static final int RECORDS = 200;
  private static final long KILL_AFTER_MS = 300;

  private Failover() {}

  /**
   * Measures, and leaves all nodes running.
   *
   * @param ofController whether the killed node is the active controller
   */
  static Sample run(Cluster cluster, boolean ofController, int kills) throws Exception {
    Topic topic = cluster.createTopic(PARTITIONS);
    List<Double> pausesMs = new ArrayList<>();
    try (Writer writer = new Writer(cluster, topic, VALUE_BYTES, Map.of())) {
      for (int i = 0; i < kills; i++) {
        cluster.electPreferredLeaders(topic);
        writer.burst(PARTITIONS);
        int controller = cluster.activeController();
        int victim = ofController ? controller : controller % ThreeNodes.IDS.size() + 1;
        pausesMs.add(pauseMs(writer, cluster.nodes().node(victim)));
        cluster.nodes().restart(victim);
        cluster.awaitInSync(topic);
        cluster.requireRecords(topic, writer.sent());
      }
    }
    cluster.delete(topic);
    return new Sample()
        .with(MEDIAN, Comparison.median(pausesMs))
        .with(LONGEST, Collections.max(pausesMs));
  }

  private static double pauseMs(Writer writer, RunningServer victim) throws Exception {
    CompletableFuture<Void> killed =
        CompletableFuture.runAsync(
            victim::kill, CompletableFuture.delayedExecutor(KILL_AFTER_MS, TimeUnit.MILLISECONDS));
    long end = writer.sent() + RECORDS;
    long longestNs =
        writer.atRate(PER_SECOND, () -> writer.sent() < end || !killed.isDone()).getMaxValue();
    killed.get();
    return longestNs / 1e6;
  }
}
