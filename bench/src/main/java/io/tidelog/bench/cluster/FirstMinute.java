package io.tidelog.bench.cluster;

import io.tidelog.bench.cluster.Cluster.Topic;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.ConfiguredTidelog;
import io.tidelog.bench.server.ThreeNodes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/**
 * Three new nodes take records with acks=all as fast as they can, while their JVMs still compile.
 */
public record FirstMinute(Path launcher, Duration span) implements Subject {
  /** Per GiB, since both sides use all the processor time that the producer leaves them. */
  public static final Figure CPU = Figure.of("all nodes' CPU", "s/GiB").atMost(0.8);

  private static final int VALUE_BYTES = 1024;
  private static final int RECORDS_PER_BURST = 1 << 16;

  /** A topic is deleted at this size, so that the disk is not the limit. */
  private static final int RECORDS_PER_TOPIC = 1 << 19;

  @Override
  public void warmUp() throws Exception {
    ClusterBench.createClassArchive(launcher);
  }

  @Override
  public Sample sample() throws Exception {
    try (Scratch scratch = new Scratch();
        Cluster cluster =
            new Cluster(
                ThreeNodes.start(
                    node -> new ConfiguredTidelog(launcher, node), scratch.folder("nodes")))) {
      cluster.awaitNodes();
      long end = System.nanoTime() + span.toNanos();
      long records = 0;
      while (System.nanoTime() < end) {
        Topic topic = cluster.createTopic(6);
        try (Writer writer = new Writer(cluster, topic, VALUE_BYTES, Map.of())) {
          do {
            writer.burst(RECORDS_PER_BURST);
          } while (writer.sent() < RECORDS_PER_TOPIC && System.nanoTime() < end);
          cluster.requireRecords(topic, writer.sent());
          cluster.requireInSync(topic);
          records += writer.sent();
        }
        cluster.delete(topic);
      }
      return new Sample()
          .with(CPU, cluster.nodes().cpuSeconds() * (1 << 30) / records / VALUE_BYTES);
    }
  }
}
