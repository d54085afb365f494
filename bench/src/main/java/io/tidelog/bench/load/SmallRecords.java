package io.tidelog.bench.load;

import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.wire.EndOffsets;
import io.tidelog.bench.wire.Payload;
import io.tidelog.bench.wire.ProduceWork;
import io.tidelog.bench.wire.Topic;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.CompressionType;

/** One client writes or reads records of 100 bytes in one partition, as fast as it can. */
public record SmallRecords(SmallClient client, Payload payload) implements Load.OfRequests {
  private static final Figure CPU = Figure.of("broker CPU", "ns/record");
  private static final Figure RATE = Figure.of("throughput", "records/s");

  /** Each client, without compression and with lz4. */
  public static final List<SmallRecords> ALL =
      Stream.of(SmallClient.values())
          .flatMap(client ->
              Stream.of(Compression.NONE, Compression.lz4().build())
                  .map(codec -> new SmallRecords(client, Payload.small(codec))))
          .toList();

  @Override
  public String name() {
    CompressionType codec = payload.compression().type();
    return "small-"
        + client.name().toLowerCase(Locale.ROOT).replace('_', '-')
        + (codec == CompressionType.NONE ? "" : "-" + codec.name);
  }

  @Override
  public List<Figure> figures() {
    return client.isConsumer()
        ? List.of(CPU.atMost(1), RATE)
        : List.of(CPU.atMost(1 / 3.0), RATE.atLeast(2.5));
  }

  @Override
  public Subject on(RunningServer server, Plan plan) throws Exception {
    Serving serving = Serving.of(server, plan);
    // Whole batches, and few enough that a real client needs about the time of a sample.
    long batches = plan.sizes().mostBytes() / 12 / payload.valueBytes() / payload.records();
    SmallClient.Run run = client.prepare(serving, payload, batches * payload.records());
    return client.isConsumer()
        ? new Reading(serving, run, batches)
        : new Writing(serving, run, payload.valueBytes());
  }

  private record Measured(long records, Sample sample) {
    static Measured of(Serving serving, SmallClient.Run run, Topic topic) throws Exception {
      double before = serving.cpuSeconds();
      long begunNs = System.nanoTime();
      long records = run.on(topic);
      long tookNs = System.nanoTime() - begunNs;
      return new Measured(
          records,
          new Sample()
              .with(CPU, (serving.cpuSeconds() - before) * 1e9 / records)
              .with(RATE, records * 1e9 / tookNs));
    }
  }

  private static final class Writing extends ServedSubject {
    private final SmallClient.Run run;
    private final int valueBytes;

    Writing(Serving serving, SmallClient.Run run, int valueBytes) {
      super(serving);
      this.run = run;
      this.valueBytes = valueBytes;
    }

    @Override
    Sample run(Duration span) throws Exception {
      Topic topic = serving.topic(1);
      pageCache.touch();
      Measured measured = Measured.of(serving, run, topic);
      pageCache.used(measured.records * valueBytes);
      EndOffsets.requireAdded(topic, 0, measured.records);
      topic.delete();
      return measured.sample;
    }
  }

  private final class Reading extends ServedSubject {
    private final SmallClient.Run run;
    private final Topic topic;

    Reading(Serving serving, SmallClient.Run run, long batches) throws Exception {
      super(serving);
      this.run = run;
      this.topic = serving.topic(1);
      ProduceWork.fill(topic, payload.batch(), batches);
    }

    @Override
    Sample run(Duration span) throws Exception {
      return Measured.of(serving, run, topic).sample;
    }

    @Override
    public void close() throws IOException {
      topic.delete();
      super.close();
    }
  }
}
