package io.tidelog.bench.cluster;

import io.tidelog.bench.cluster.Cluster.Topic;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.server.ThreeNodes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/**
 * The life of a topic with thousands of partitions and a replica of each on every node: creation, a
 * record for each, a clean restart of one node, and the failover after a kill of another.
 */
final class ManyPartitions {
  private static final Figure CREATE = Figure.of("create, to all served", "ms");
  private static final Figure WRITE = Figure.of("write to each", "ms");
  private static final Figure IDLE = Figure.of("idle CPU", "% of a core");
  private static final Figure SHUTDOWN = Figure.of("clean shutdown", "ms");
  private static final Figure RESTART = Figure.of("restart, to in sync", "ms");
  private static final Figure FAILOVER = Figure.of("kill, to all written", "ms");
  static final List<Figure> FIGURES =
      List.of(CREATE, WRITE, IDLE, ReplicatedProduce.MEMORY, SHUTDOWN, RESTART, FAILOVER);

  private static final int VALUE_BYTES = 100;

  /** The default of 16 KiB for each partition would exceed the producer's buffer.memory. */
  private static final Map<String, Object> PRODUCER = Map.of("batch.size", 1024);

  private ManyPartitions() {}

  /** Measures, and leaves one node killed. */
  static Sample run(Cluster cluster, int partitions, Duration idle) throws Exception {
    ThreeNodes nodes = cluster.nodes();
    Sample sample = new Sample();
    long begun = System.nanoTime();
    Topic topic = cluster.createTopic(partitions);
    sample.with(CREATE, millisSince(begun));
    try (Writer writer = new Writer(cluster, topic, VALUE_BYTES, PRODUCER)) {
      begun = System.nanoTime();
      writer.burst(partitions);
      sample.with(WRITE, millisSince(begun));
      cluster.awaitInSync(topic);

      double before = nodes.cpuSeconds();
      for (long end = System.nanoTime() + idle.toNanos(); System.nanoTime() < end; ) {
        LockSupport.parkNanos(end - System.nanoTime());
      }
      sample.with(IDLE, (nodes.cpuSeconds() - before) * 1e5 / idle.toMillis());
      sample.with(ReplicatedProduce.MEMORY, nodes.residentMiB());

      int restarted = cluster.activeController() % ThreeNodes.IDS.size() + 1;
      begun = System.nanoTime();
      nodes.node(restarted).stop();
      sample.with(SHUTDOWN, millisSince(begun));
      begun = System.nanoTime();
      nodes.restart(restarted);
      cluster.awaitInSync(topic);
      sample.with(RESTART, millisSince(begun));

      writer.burst(partitions); // The producer learns the new leaders.
      int killed = restarted % ThreeNodes.IDS.size() + 1; // It now leads about half of them.
      begun = System.nanoTime();
      nodes.node(killed).kill();
      writer.burst(partitions);
      sample.with(FAILOVER, millisSince(begun));
      cluster.requireRecords(topic, writer.sent());
    }
    return sample;
  }

  private static double millisSince(long begunNs) {
    return (System.nanoTime() - begunNs) / 1e6;
  }
}
