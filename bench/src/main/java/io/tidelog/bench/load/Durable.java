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
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.HdrHistogram.Histogram;

/**
 * Eight producers on one partition, acks=all, one record of 1 KiB at a time each, and an
 * acknowledgement means: on disk. Tidelog has tidelog.durability=fsync for that, Kafka
 * flush.messages=1.
 */
public final class Durable implements Load.OfRequests {
  private static final Figure RATE = Figure.of("acknowledged", "records/s").atLeast(5);
  private static final Figure P50 = Figure.of("p50", "ms");
  private static final Figure P99 = Figure.of("p99", "ms");

  private static final int PRODUCERS = 8;
  private static final int DIGITS = 3;
  private static final double MS = 1e6;

  @Override
  public String name() {
    return "durable";
  }

  @Override
  public List<Figure> figures() {
    return List.of(RATE, P50, P99);
  }

  @Override
  public Subject on(RunningServer server, Plan plan) throws Exception {
    return new Running(Serving.of(server, plan));
  }

  private static final class Running extends ServedSubject {
    Running(Serving serving) {
      super(serving);
    }

    @Override
    Sample run(Duration span) throws Exception {
      Topic topic = serving.topic(1, serving.server().server().durableTopic());
      List<Callable<Tally>> producers = new ArrayList<>();
      for (RawConnection connection : serving.connect(PRODUCERS)) {
        ProduceWork work = ProduceWork.toAll(topic, Payload.ONE_KIB.batch());
        Pipeline producer = new Pipeline(List.of(connection), work, 1);
        producers.add(() -> producer.run(span, Long.MAX_VALUE));
      }
      long requests = 0;
      double perSecond = 0;
      Histogram latencies = new Histogram(DIGITS);
      for (Tally tally : Clients.runAll(producers)) {
        requests += tally.requests();
        perSecond += tally.requests() / tally.seconds();
        latencies.add(tally.latenciesNs());
      }
      EndOffsets.requireAdded(topic, 0, requests);
      topic.delete();
      return new Sample()
          .with(RATE, perSecond)
          .with(P50, latencies.getValueAtPercentile(50) / MS)
          .with(P99, latencies.getValueAtPercentile(99) / MS);
    }
  }
}
