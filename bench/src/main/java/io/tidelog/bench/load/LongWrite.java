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
import java.util.List;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Writes 6 GiB to eight partitions, more than the kernel keeps dirty, beside a {@link Bystander}.
 */
public final class LongWrite implements Load.OfRequests {
  private static final int PARTITIONS = 8;
  private static final Figure TAIL = Figure.of("bystander p99.9", "ms").atMost(1);

  @Override
  public String name() {
    return "long-write";
  }

  @Override
  public List<Figure> figures() {
    return List.of(RawFigures.PER_GIB.atMost(0.45), JavaProduce.RATE, TAIL);
  }

  @Override
  public int maxPairs() {
    return 3;
  }

  @Override
  public Subject on(RunningServer server, Plan plan) throws IOException {
    return new Running(Serving.of(server, plan));
  }

  private static final class Running extends ServedSubject {
    Running(Serving serving) {
      super(serving);
    }

    @Override
    public void warmUp() throws Exception {
      write(serving.plan().sizes().mostBytes() / 2);
    }

    @Override
    Sample run(Duration unused) throws Exception {
      return write(3 * serving.plan().sizes().mostBytes());
    }

    private Sample write(long bytes) throws Exception {
      Topic topic = serving.topic(PARTITIONS);
      Topic bystanders = serving.topic(1);
      List<RawConnection> connections = serving.connect(2);
      MemoryRecords batch = Payload.KIB_16.batch();
      Pipeline pipeline =
          new Pipeline(connections.subList(0, 1), ProduceWork.toAll(topic, batch), 5);
      Bystander bystander = Bystander.start(connections.get(1), bystanders);
      double before = serving.cpuSeconds();
      Tally written;
      Tally small;
      try {
        written = pipeline.run(Duration.ofMinutes(10), bytes / PARTITIONS / batch.sizeInBytes());
      } finally {
        small = bystander.stop();
      }
      double cpuSeconds = serving.cpuSeconds() - before;
      EndOffsets.requireAdded(topic, 0, written.requests() * PARTITIONS * Payload.KIB_16.records());
      bystanders.delete();
      serving.deleteWithFiles(topic);
      return RawFigures.sample(written, cpuSeconds)
          .with(JavaProduce.RATE, written.gibibytes() * 1024 / written.seconds())
          .with(TAIL, small.latenciesNs().getValueAtPercentile(99.9) / 1e6);
    }
  }
}
