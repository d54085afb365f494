package io.tidelog.bench.life;

import io.tidelog.bench.load.Serving;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.Server;
import io.tidelog.bench.wire.EndOffsets;
import io.tidelog.bench.wire.Payload;
import io.tidelog.bench.wire.Pipeline;
import io.tidelog.bench.wire.ProduceWork;
import io.tidelog.bench.wire.Topic;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The life of a broker with many partitions: it creates them, appends a record to each, shuts down,
 * restarts until all are served, and shuts down again.
 */
public final class Restart implements Load.OfLife {
  private static final Figure CREATE = Figure.of("create and write", "ms").atMost(0.15);
  private static final Figure WRITTEN_STOP = Figure.of("shutdown after writes", "ms").atMost(0.25);
  private static final Figure TIME = Figure.of("all served", "ms").atMost(1);
  private static final Figure MEMORY = Figure.of("resident", "MiB").atMost(1 / 3.0);
  private static final Figure STOP = Figure.of("clean stop", "ms").atMost(1 / 10.0);
  private static final Duration MOST = Duration.ofMinutes(5);
  private static final int DEPTH = 16;

  @Override
  public String name() {
    return "restart";
  }

  @Override
  public List<Figure> figures() {
    return List.of(CREATE, WRITTEN_STOP, TIME, MEMORY, STOP);
  }

  @Override
  public int maxPairs() {
    return 3;
  }

  @Override
  public Subject on(Server server, Path directory, Plan plan) {
    return new Lives(server, directory, plan);
  }

  /** Each sample has its own directory. Deleting one would slow the next sample's creations. */
  private static final class Lives implements Subject {
    private final Server server;
    private final Path directory;
    private final Plan plan;
    private int runs;

    Lives(Server server, Path directory, Plan plan) {
      this.server = server;
      this.directory = directory;
      this.plan = plan;
    }

    @Override
    public Sample sample() throws Exception {
      Path folder = directory.resolve("run" + runs++);
      Topic topic;
      double createMs;
      double writtenStopMs;
      try (Serving serving = Serving.start(server, folder, plan)) {
        createAndWrite(serving, 1); // Startup is complete, and the client's classes are loaded.
        long creatingNs = System.nanoTime();
        topic = createAndWrite(serving, plan.sizes().partitions());
        createMs = millisSince(creatingNs);
        EndOffsets.requireAdded(topic, 0, topic.partitions());
        writtenStopMs = stop(serving.server());
      }
      try (RunningServer running = RunningServer.start(server, folder, topic.port())) {
        EndOffsets.awaitAll(running, topic, topic.partitions());
        return new Sample()
            .with(TIME, millisSince(running.startedNs()))
            .with(MEMORY, running.figures().residentMiB())
            .with(STOP, stop(running))
            .with(CREATE, createMs)
            .with(WRITTEN_STOP, writtenStopMs);
      }
    }
  }

  private static Topic createAndWrite(Serving serving, int partitions) throws Exception {
    Topic topic = serving.topic(partitions, Map.of());
    new Pipeline(serving.connect(1), ProduceWork.inTurn(topic, Payload.ONE_KIB.batch()), DEPTH)
        .run(MOST, partitions);
    return topic;
  }

  private static double stop(RunningServer server) throws Exception {
    long stoppingNs = System.nanoTime();
    server.stop();
    return millisSince(stoppingNs);
  }

  private static double millisSince(long startNs) {
    return (System.nanoTime() - startNs) / 1e6;
  }
}
