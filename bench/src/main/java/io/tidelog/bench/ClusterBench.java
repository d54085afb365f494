package io.tidelog.bench;

import io.tidelog.bench.load.RawFigures;
import io.tidelog.bench.load.Serving;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.PageCache;
import io.tidelog.bench.run.Pairs;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.ConfiguredTidelog;
import io.tidelog.bench.server.KafkaServer;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.ThreeNodes;
import io.tidelog.bench.wire.EndOffsets;
import io.tidelog.bench.wire.Payload;
import io.tidelog.bench.wire.Pipeline;
import io.tidelog.bench.wire.ProduceWork;
import io.tidelog.bench.wire.Tally;
import io.tidelog.bench.wire.Topic;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;

/** Measures produce with three replicas and acks=all, on three nodes of Tidelog and of Kafka. */
public final class ClusterBench {
  private static final int OPTIONS_FROM = 3;
  private static final int CONNECTIONS = 4;

  /** Five requests in flight per connection, as the Java producer has. */
  private static final int DEPTH = 5 * CONNECTIONS;

  private static final long MAX_SAMPLE_BYTES = 512L << 20;
  private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(2);

  private static final Figure MEMORY = Figure.of("resident per node", "MiB").atMost(0.4);
  private static final List<Figure> FIGURES =
      List.of(RawFigures.PER_REQUEST.atMost(0.5), RawFigures.RATE, MEMORY);

  private ClusterBench() {}

  /**
   * Measures.
   *
   * @param args the launcher, the Java for Kafka, the directory for results, optionally {@code try}
   */
  public static void main(String[] args) throws Exception {
    RunningServer.killAllAtExit();
    List<String> options = List.of(args).subList(OPTIONS_FROM, args.length);
    if (!options.isEmpty() && !options.equals(List.of("try"))) {
      System.err.println("unknown arguments " + options + "; expected try");
      System.exit(2);
    }
    Plan plan = options.isEmpty() ? Plan.FULL : Plan.TRY;
    Path java = Path.of(args[1]);
    String classPath = System.getProperty("java.class.path");
    Report report = Report.begin(java, "cluster, " + plan.pairs() + " pairs");
    try (Scratch scratch = new Scratch();
        ThreeNodes kafka =
            ThreeNodes.start(
                node -> new KafkaServer(java, classPath, node), scratch.folder("kafka"));
        ThreeNodes tidelog =
            ThreeNodes.start(
                node -> new ConfiguredTidelog(Path.of(args[0]), node), scratch.folder("tidelog"))) {
      for (Payload payload : List.of(Payload.ONE_KIB, Payload.KIB_16)) {
        try (Subject ours = new Replicated(tidelog, payload, plan);
            Subject theirs = new Replicated(kafka, payload, plan)) {
          String name = "replicated-" + payload.records() + "k";
          new Pairs(plan).run(name, FIGURES, ours, theirs).forEach(report::add);
        }
      }
    } catch (Exception e) {
      report.failed("the run", e);
    }
    if (options.isEmpty() && !report.isEmpty()) {
      report.write(Path.of(args[2]), "cluster");
    }
    System.exit(report.isWhole() ? 0 : 1);
  }

  /**
   * Each sample has a new partition that node 1 leads. It fails if the ISR has fewer than three.
   */
  private static final class Replicated implements Subject {
    private final ThreeNodes nodes;
    private final Payload payload;
    private final Serving leader;
    private final Admin admin;
    private final PageCache pageCache;

    Replicated(ThreeNodes nodes, Payload payload, Plan plan) throws Exception {
      this.nodes = nodes;
      this.payload = payload;
      this.pageCache = new PageCache(plan);
      this.leader = Serving.of(nodes.first(), plan);
      this.admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + nodes.first().port()));
      long deadline = System.nanoTime() + JOIN_TIMEOUT.toNanos();
      while (admin.describeCluster().nodes().get().size() < ThreeNodes.IDS.size()) {
        if (System.nanoTime() > deadline) {
          throw new IOException("the nodes did not join within " + JOIN_TIMEOUT);
        }
        LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
      }
    }

    @Override
    public void warmUp() throws Exception {
      for (long i = Math.max(1, leader.plan().warmUp().dividedBy(leader.span())); i > 0; i--) {
        sample();
      }
    }

    @Override
    public Sample sample() throws Exception {
      Topic topic = createTopic();
      var batch = payload.batch();
      Pipeline pipeline =
          new Pipeline(leader.connect(CONNECTIONS), ProduceWork.toAll(topic, batch), DEPTH);
      pageCache.touch();
      double before = nodes.cpuSeconds();
      Tally tally = pipeline.run(leader.span(), MAX_SAMPLE_BYTES / batch.sizeInBytes());
      Sample sample = RawFigures.sample(tally, nodes.cpuSeconds() - before);
      pageCache.used(tally.bytes() * ThreeNodes.IDS.size());
      EndOffsets.requireAdded(topic, 0, (1 + tally.requests()) * payload.records());
      admin.deleteTopics(List.of(topic.name())).all().get();
      return sample.with(MEMORY, nodes.residentMiB());
    }

    private Topic createTopic() throws Exception {
      String name = nodes.first().nextTopicName();
      NewTopic wanted =
          new NewTopic(name, Map.of(0, ThreeNodes.IDS))
              .configs(Map.of("min.insync.replicas", "3", "file.delete.delay.ms", "100"));
      Uuid id = admin.createTopics(List.of(wanted)).topicId(name).get();
      Topic topic = new Topic(nodes.first().port(), name, id, 1);
      EndOffsets.awaitAll(nodes.first(), topic, 0);
      // A follower that asks before the leader has the partition backs off, by default for 1 s.
      new Pipeline(leader.connect(1), ProduceWork.toAll(topic, payload.batch()), 1)
          .run(JOIN_TIMEOUT, 1);
      return topic;
    }

    @Override
    public void close() throws IOException {
      admin.close();
      leader.close();
    }
  }
}
