package io.tidelog.bench.cluster;

import io.tidelog.bench.cluster.Cluster.Topic;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.PageCache;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.ThreeNodes;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.HdrHistogram.Histogram;

/** One Java producer with acks=all, on six partitions with three replicas each. */
abstract class ReplicatedProduce implements Subject {
  static final Figure MEMORY = Figure.of("resident per node", "MiB").atMost(0.4);

  private static final int PARTITIONS = 6;
  private static final double CPU_TARGET = 0.33;

  final Cluster cluster;
  final Writer writer;
  final int valueBytes;
  private final Topic topic;
  private final PageCache pageCache;

  private ReplicatedProduce(
      Cluster cluster, Plan plan, int valueBytes, Map<String, Object> settings) throws Exception {
    this.cluster = cluster;
    this.valueBytes = valueBytes;
    this.topic = cluster.createTopic(PARTITIONS);
    this.writer = new Writer(cluster, topic, valueBytes, settings);
    this.pageCache = new PageCache(plan);
  }

  /** Sends the records of one sample, and measures. */
  abstract Sample run() throws Exception;

  /** A follower that asks before the leader has the partition backs off, on Kafka for 1 s. */
  @Override
  public void warmUp() throws Exception {
    writer.burst(PARTITIONS);
    sample();
  }

  @Override
  public final Sample sample() throws Exception {
    long before = writer.sent();
    pageCache.touch();
    Sample sample = run();
    pageCache.used((writer.sent() - before) * valueBytes * ThreeNodes.IDS.size());
    cluster.requireRecords(topic, writer.sent());
    cluster.requireInSync(topic);
    return sample.with(MEMORY, cluster.nodes().residentMiB());
  }

  @Override
  public final void close() throws IOException {
    writer.close();
    try {
      cluster.delete(topic);
    } catch (Exception e) {
      throw new IOException(topic.name() + " was not deleted", e);
    }
  }

  /** Both clusters get the same rate. With linger.ms=0, most requests have one record. */
  static final class Steady extends ReplicatedProduce {
    private static final int PER_SECOND = 1000;
    private static final int WARM_UP_IN_FLIGHT = 3;
    private static final double MS = 1e6;

    private static final Figure CPU = Figure.of("all nodes' CPU", "us/record").atMost(CPU_TARGET);
    private static final Figure P50 = Figure.of("p50", "ms");
    private static final Figure P99 = Figure.of("p99", "ms").atMost(0.5);
    static final List<Figure> FIGURES = List.of(CPU, P50, P99, MEMORY);

    private final Duration span;
    private final Duration warmUp;

    Steady(Cluster cluster, Plan plan, int valueBytes, Duration warmUp) throws Exception {
      super(cluster, plan, valueBytes, Map.of("linger.ms", 0));
      this.span = plan.span();
      this.warmUp = warmUp;
    }

    /** At a higher rate, so that the JVMs compile sooner. */
    @Override
    public void warmUp() throws Exception {
      writer.inFlight(WARM_UP_IN_FLIGHT, warmUp);
      super.warmUp();
    }

    @Override
    Sample run() throws Exception {
      long records = span.toMillis() * PER_SECOND / 1000;
      long end = writer.sent() + records;
      double before = cluster.nodes().cpuSeconds();
      Histogram latencies = writer.atRate(PER_SECOND, () -> writer.sent() < end);
      return new Sample()
          .with(CPU, (cluster.nodes().cpuSeconds() - before) * 1e6 / records)
          .with(P50, latencies.getValueAtPercentile(50) / MS)
          .with(P99, latencies.getValueAtPercentile(99) / MS);
    }
  }

  /** The producer's defaults, as fast as it can: records of 1 KiB in batches of 16 KiB. */
  static final class Saturated extends ReplicatedProduce {
    private static final int VALUE_BYTES = 1024;

    private static final Figure CPU = Figure.of("all nodes' CPU", "s/GiB").atMost(CPU_TARGET);
    private static final Figure RATE = Figure.of("throughput", "MiB/s");
    static final List<Figure> FIGURES = List.of(CPU, RATE, MEMORY);

    private final long bytes;

    Saturated(Cluster cluster, Plan plan, long bytes) throws Exception {
      super(cluster, plan, VALUE_BYTES, Map.of());
      this.bytes = bytes;
    }

    @Override
    Sample run() throws Exception {
      double before = cluster.nodes().cpuSeconds();
      long begun = System.nanoTime();
      writer.burst(bytes / valueBytes);
      double seconds = (System.nanoTime() - begun) / 1e9;
      return new Sample()
          .with(CPU, (cluster.nodes().cpuSeconds() - before) * (1 << 30) / bytes)
          .with(RATE, bytes / seconds / (1 << 20));
    }
  }
}
