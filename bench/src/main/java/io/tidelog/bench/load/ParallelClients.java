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
import io.tidelog.bench.wire.RawConnection;
import io.tidelog.bench.wire.Tally;
import io.tidelog.bench.wire.Topic;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * Four producers of 1 KiB batches and four consumers of 16 KiB batches, each with its own thread
 * and connection. The consumers read one partition.
 *
 * @param name what it is called
 * @param isShared whether the producers write to one partition, or each to its own
 */
public record ParallelClients(String name, boolean isShared) implements Load.OfRequests {
  /** The number of producers, and of consumers. */
  public static final int COUNT = 4;

  private static final int DEPTH = 5;
  private static final long FILL_BYTES = 1L << 26;

  @Override
  public List<Figure> figures() {
    return List.of(RawFigures.PER_REQUEST, RawFigures.RATE);
  }

  @Override
  public Subject on(RunningServer server, Plan plan) throws Exception {
    Serving serving = Serving.of(server, plan);
    List<Topic> topics = new ArrayList<>();
    while (topics.size() < (isShared ? 1 : COUNT)) {
      topics.add(serving.topic(1));
    }
    return new Running(serving, topics, Written.fill(serving, FILL_BYTES));
  }

  private static final class Running extends ServedSubject {
    private final List<Topic> topics;
    private final Written written;
    private long produced;

    Running(Serving serving, List<Topic> topics, Written written) {
      super(serving);
      this.topics = topics;
      this.written = written;
    }

    @Override
    Sample run(Duration span) throws Exception {
      List<Callable<Tally>> clients = new ArrayList<>();
      for (RawConnection connection : serving.connect(2 * COUNT)) {
        Topic topic = topics.get(clients.size() % topics.size());
        var work =
            clients.size() < COUNT
                ? ProduceWork.toAll(topic, Payload.ONE_KIB.batch())
                : written.fetches(1);
        Pipeline pipeline = new Pipeline(List.of(connection), work, DEPTH);
        clients.add(() -> pipeline.run(span, Long.MAX_VALUE));
      }
      double before = serving.cpuSeconds();
      List<Tally> tallies = Clients.runAll(clients);
      double cpuSeconds = serving.cpuSeconds() - before;
      produced += tallies.stream().limit(COUNT).mapToLong(Tally::requests).sum();
      requireStored();
      long requests = tallies.stream().mapToLong(Tally::requests).sum();
      return new Sample()
          .with(RawFigures.PER_REQUEST, cpuSeconds * 1e6 / requests)
          .with(RawFigures.RATE, requests * 1e9 / span.toNanos());
    }

    private void requireStored() throws IOException {
      long stored = 0;
      for (Topic topic : topics) {
        stored += EndOffsets.sum(topic);
      }
      if (stored != produced) {
        throw new IOException(produced + " records were acknowledged, " + stored + " are stored");
      }
    }

    @Override
    public void close() throws IOException {
      for (Topic topic : topics) {
        topic.delete();
      }
      written.topic().delete();
      super.close();
    }
  }
}
