package io.tidelog.bench.cluster;

import io.tidelog.bench.cluster.Cluster.Topic;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.server.ProcessFigures;
import io.tidelog.bench.server.ThreeNodes;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;

/**
 * Ends nodes and starts them again, under a Java producer with its defaults. The longest wait is
 * that of a record for its acknowledgement.
 */
final class Outages {
  private static final Figure WAIT = Figure.of("longest wait", "ms");
  private static final Figure SHUTDOWN = Figure.of("shutdown", "ms");
  private static final Figure LEADERS = Figure.of("kill, to new leaders", "ms");
  private static final Figure RESTART = Figure.of("restart, to in sync", "ms");
  private static final Figure CPU = Figure.of("CPU with compilers", "s");

  private static final int PARTITIONS = 6;
  private static final int VALUE_BYTES = 1024;
  private static final int PER_SECOND = 30;

  private final Cluster cluster;
  private final ThreeNodes nodes;

  Outages(Cluster cluster) {
    this.cluster = cluster;
    this.nodes = cluster.nodes();
  }

  /** Restarts the nodes one by one. The times are their means. */
  Sample rolling() throws Exception {
    return underLoad(
        WAIT,
        () -> {
          double shutdownMs = 0;
          double restartMs = 0;
          for (int id : ThreeNodes.IDS) {
            long begunNs = System.nanoTime();
            nodes.node(id).stop();
            shutdownMs += millisSince(begunNs);
            restartMs += restartMs(id);
          }
          return new Sample()
              .with(SHUTDOWN, shutdownMs / ThreeNodes.IDS.size())
              .with(RESTART, restartMs / ThreeNodes.IDS.size());
        });
  }

  /** Kills the active controller or another node. Each leads a third of the partitions. */
  Sample failover(boolean ofController) throws Exception {
    int controller = cluster.activeController();
    int victim = ofController ? controller : controller % ThreeNodes.IDS.size() + 1;
    return underLoad(
        WAIT.valueAtMost(5000),
        () -> {
          long begunNs = System.nanoTime();
          nodes.node(victim).kill();
          cluster.awaitLeadersOtherThan(victim);
          return new Sample().with(LEADERS, millisSince(begunNs)).with(RESTART, restartMs(victim));
        });
  }

  private double restartMs(int id) throws Exception {
    long begunNs = System.nanoTime();
    nodes.restart(id);
    cluster.awaitNodes();
    cluster.awaitAllInSync();
    double ms = millisSince(begunNs);
    cluster.electAllPreferredLeaders();
    return ms;
  }

  private Sample underLoad(Figure wait, Callable<Sample> outage) throws Exception {
    Topic topic = cluster.createTopic(PARTITIONS);
    try (Writer writer = new Writer(cluster, topic, VALUE_BYTES, Map.of())) {
      writer.burst(PARTITIONS);
      double before = cpuSeconds();
      FutureTask<Sample> task = new FutureTask<>(outage);
      new Thread(task, "outage").start();
      long longestNs = writer.atRate(PER_SECOND, () -> !task.isDone()).getMaxValue();
      Sample sample = task.get().with(wait, longestNs / 1e6).with(CPU, cpuSeconds() - before);
      cluster.requireRecords(topic, writer.sent());
      return sample;
    }
  }

  private double cpuSeconds() throws IOException {
    return nodes.cpuSeconds() + ProcessFigures.endedChildrenSeconds();
  }

  private static double millisSince(long begunNs) {
    return (System.nanoTime() - begunNs) / 1e6;
  }
}
