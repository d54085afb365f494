package io.tidelog.bench.load;

import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.wire.EndOffsets;
import io.tidelog.bench.wire.Payload;
import io.tidelog.bench.wire.Pipeline;
import io.tidelog.bench.wire.ProduceWork;
import io.tidelog.bench.wire.Tally;
import io.tidelog.bench.wire.Topic;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Does a request cost the same whatever else there is? One step of the answer: produce of 1 KiB a
 * request, 64 on their way, over connections in turn and to partitions in turn. A topic of many
 * stays: its deletion would still go on during the next step.
 *
 * @param name what it is called
 * @param connections how many there are
 * @param partitions how many are written to
 */
public record Growth(String name, int connections, int partitions) implements Load.OfRequests {
  private static final int DEPTH = 64;
  private static final int USUAL_CONNECTIONS = 4;
  private static final Duration MOST = Duration.ofMinutes(5);

  /** After so many batches a partition has its first epoch and its first index entries. */
  private static final long SETTLING_BATCHES = 10;

  /** So many connections to one partition. */
  public static Growth ofConnections(int count) {
    return new Growth("connections-" + count, count, 1);
  }

  /** So many partitions. */
  public static Growth ofPartitions(int count) {
    return new Growth("partitions-" + count, USUAL_CONNECTIONS, count);
  }

  @Override
  public List<Figure> figures() {
    return List.of(RawFigures.PER_REQUEST);
  }

  @Override
  public Subject on(RunningServer server, Plan plan) throws Exception {
    Serving serving = Serving.of(server, plan);
    Running running = new Running(serving, serving.topic(partitions));
    running.pipeline().run(MOST, SETTLING_BATCHES * partitions);
    return running;
  }

  private final class Running extends ServedSubject {
    private final Topic topic;
    private final ProduceWork work;

    Running(Serving serving, Topic topic) {
      super(serving);
      this.topic = topic;
      this.work = ProduceWork.inTurn(topic, Payload.ONE_KIB.batch());
    }

    private Pipeline pipeline() throws IOException {
      return new Pipeline(serving.connect(connections), work, DEPTH);
    }

    @Override
    Sample run(Duration span) throws IOException {
      long end = EndOffsets.sum(topic);
      Pipeline pipeline = pipeline();
      pageCache.touch();
      double before = serving.cpuSeconds();
      Tally tally = pipeline.run(span.dividedBy(2), Long.MAX_VALUE);
      double cpuSeconds = serving.cpuSeconds() - before;
      pageCache.used(tally.bytes());
      EndOffsets.requireAdded(topic, end, tally.requests());
      return RawFigures.sample(tally, cpuSeconds);
    }

    @Override
    public void close() throws IOException {
      if (partitions == 1) {
        topic.delete();
      }
      super.close();
    }
  }
}
