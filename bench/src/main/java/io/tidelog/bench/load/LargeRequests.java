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
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Writes 3 GiB to one partition in pipelined requests of 1 MiB. The log rolls, and its sealed
 * segments are flushed while the requests continue.
 */
public final class LargeRequests implements Load.OfRequests {
  private static final int CONNECTIONS = 4;
  private static final int DEPTH = 8;
  private static final Figure TAIL = Figure.of("p99.9", "ms").atMost(1);

  @Override
  public String name() {
    return "large-requests";
  }

  @Override
  public List<Figure> figures() {
    return List.of(JavaProduce.RATE, TAIL);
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
      write(serving.plan().sizes().mostBytes() / 4);
    }

    @Override
    Sample run(Duration unused) throws Exception {
      return write(serving.plan().sizes().mostBytes() * 3 / 2);
    }

    private Sample write(long bytes) throws Exception {
      Topic topic = serving.topic(1);
      MemoryRecords batch = Payload.MIB_1.batch();
      Tally written =
          new Pipeline(serving.connect(CONNECTIONS), ProduceWork.toAll(topic, batch), DEPTH)
              .run(Duration.ofMinutes(10), bytes / batch.sizeInBytes());
      EndOffsets.requireAdded(topic, 0, written.requests() * Payload.MIB_1.records());
      serving.deleteWithFiles(topic);
      return new Sample()
          .with(JavaProduce.RATE, written.gibibytes() * 1024 / written.seconds())
          .with(TAIL, written.latenciesNs().getValueAtPercentile(99.9) / 1e6);
    }
  }
}
