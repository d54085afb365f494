package io.tidelog.bench.load;

import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.wire.EndOffsets;
import io.tidelog.bench.wire.Pipeline;
import io.tidelog.bench.wire.ProduceWork;
import io.tidelog.bench.wire.RawConnection;
import io.tidelog.bench.wire.Tally;
import io.tidelog.bench.wire.Topic;
import io.tidelog.bench.wire.WideFetchWork;
import io.tidelog.bench.wire.Work;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.HdrHistogram.Histogram;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * A {@link Bystander}'s produce latency while a {@link Neighbour} works. The neighbour's rate is
 * reported too, since a broker could keep the latency low by starving it.
 */
public record NeighbourLoad(Neighbour neighbour) implements Load.OfRequests {
  private static final Figure MEDIAN = Figure.of("bystander p50", "ms");
  private static final Figure P99 = Figure.of("bystander p99", "ms").atMost(1);
  private static final Figure MAX = Figure.of("bystander max", "ms");
  private static final Figure RATE = Figure.of("neighbour", "requests/s");
  private static final double NS_PER_MS = 1e6;

  @Override
  public String name() {
    return neighbour.toString();
  }

  @Override
  public List<Figure> figures() {
    return List.of(MEDIAN, P99, MAX, RATE);
  }

  @Override
  public Subject on(RunningServer server, Plan plan) throws Exception {
    return new Running(Serving.of(server, plan));
  }

  private final class Running extends ServedSubject {
    private final MemoryRecords batch = neighbour.batch();
    private final List<RawConnection> heavy;
    private final RawConnection light;
    private final Topic bystanders;

    /** As many as fit in memory; the cold reader's data is half of that. */
    private final long mostRequests;

    private final Eviction eviction = new Eviction();
    private Topic topic;

    Running(Serving serving) throws Exception {
      super(serving);
      List<RawConnection> connections = serving.connect(2);
      heavy = connections.subList(0, 1);
      light = connections.get(1);
      bystanders = serving.topic(1);
      topic = newTopic();
      long requestBytes = (long) batch.sizeInBytes() * neighbour.partitions;
      long mostBytes = serving.plan().sizes().mostBytes();
      mostRequests = (neighbour == Neighbour.COLD ? mostBytes / 2 : mostBytes) / requestBytes;
      if (neighbour == Neighbour.COLD) {
        long batches = mostRequests * neighbour.partitions;
        new Pipeline(heavy, ProduceWork.inTurn(topic, batch), 5)
            .run(Duration.ofMinutes(5), batches);
        EndOffsets.requireAdded(topic, 0, batches * Neighbour.RECORDS_PER_BATCH);
      }
      eviction.used();
      Bystander.warmUp(light, bystanders, serving.span().dividedBy(3));
    }

    private Topic newTopic() throws Exception {
      return serving.shortLivedTopic(neighbour.partitions, neighbour.topicConfigs());
    }

    @Override
    Sample run(Duration span) throws Exception {
      boolean reads = neighbour == Neighbour.COLD;
      Work work =
          reads
              ? new WideFetchWork(topic, batch.sizeInBytes(), Neighbour.RECORDS_PER_BATCH)
              : ProduceWork.toAll(topic, batch);
      long endBefore = EndOffsets.sum(topic);
      if (reads) {
        eviction.evict(serving.segments(topic));
      }
      pageCache.touch();
      Bystander bystander = Bystander.start(light, bystanders);
      Tally done;
      Histogram latencies;
      try {
        done = new Pipeline(heavy, work, neighbour.depth).run(span, mostRequests);
      } finally {
        eviction.used();
        latencies = bystander.stop().latenciesNs();
      }
      long batches = reads ? 0 : done.requests() * neighbour.partitions;
      EndOffsets.requireAdded(topic, endBefore, batches * batch.firstBatch().countOrNull());
      if (neighbour == Neighbour.PLAIN) {
        pageCache.used(done.bytes());
        topic.delete();
        topic = newTopic();
      }
      return new Sample()
          .with(MEDIAN, latencies.getValueAtPercentile(50) / NS_PER_MS)
          .with(P99, latencies.getValueAtPercentile(99) / NS_PER_MS)
          .with(MAX, latencies.getMaxValue() / NS_PER_MS)
          .with(RATE, done.requests() / done.seconds());
    }

    @Override
    public void close() throws IOException {
      topic.delete();
      bystanders.delete();
      super.close();
    }
  }
}
