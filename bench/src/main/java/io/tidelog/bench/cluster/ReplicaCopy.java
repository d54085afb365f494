package io.tidelog.bench.cluster;

import io.tidelog.bench.cluster.Cluster.Topic;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Subject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A reassignment adds a replica, which copies a partition from its leader's page cache. */
final class ReplicaCopy implements Subject {
  private static final int VALUE_BYTES = 16 << 10;
  static final Figure TIME = Figure.of("time", "s").atMost(0.5);
  private static final Figure CPU = Figure.of("all nodes' CPU", "s").atMost(1);

  /** It is enough to meet this target or that of the time. */
  private static final Figure FLOOR = Figure.of("time", "% of a bare copy").valueAtMost(125);

  private final Cluster cluster;
  private final Topic topic;

  private ReplicaCopy(Cluster cluster, long bytes) throws Exception {
    this.cluster = cluster;
    this.topic = cluster.createUnreplicatedTopic();
    try (Writer writer =
        new Writer(
            cluster,
            topic,
            VALUE_BYTES,
            Map.of("batch.size", 128 << 10, "send.buffer.bytes", -1))) {
      writer.burst(bytes / VALUE_BYTES);
    }
  }

  /** Copies twice, and measures the second time. */
  static Sample besideBareCopy(Cluster cluster, Path directory, long bytes) throws Exception {
    try (Subject replica = new ReplicaCopy(cluster, bytes);
        Subject floor = new BareCopy(directory, bytes)) {
      replica.sample();
      floor.sample();
      Sample sample = replica.sample();
      return sample.with(FLOOR, 100 * sample.value(TIME) / floor.sample().value(TIME));
    }
  }

  @Override
  public Sample sample() throws Exception {
    syncFileSystemOf(cluster.nodes().node(1).data());
    double before = cluster.nodes().cpuSeconds();
    long begun = System.nanoTime();
    cluster.reassign(topic, List.of(1, 2));
    Sample sample =
        new Sample()
            .with(TIME, (System.nanoTime() - begun) / 1e9)
            .with(CPU, cluster.nodes().cpuSeconds() - before);
    cluster.reassign(topic, List.of(1));
    return sample;
  }

  /** The writeback of earlier data would share the disk with a copy. */
  static void syncFileSystemOf(Path path) throws IOException, InterruptedException {
    new ProcessBuilder("sync", "--file-system", path.toString()).inheritIO().start().waitFor();
  }

  @Override
  public void close() throws IOException {
    try {
      cluster.delete(topic);
    } catch (Exception e) {
      throw new IOException(topic.name() + " was not deleted", e);
    }
  }
}
