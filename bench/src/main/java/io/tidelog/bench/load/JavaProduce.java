package io.tidelog.bench.load;

import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.wire.EndOffsets;
import io.tidelog.bench.wire.Payload;
import io.tidelog.bench.wire.Topic;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Kafka's Java producer with its defaults, records of 1 KiB, as fast as it can. */
public final class JavaProduce implements Load.OfRequests {
  static final Figure RATE = Figure.of("throughput", "MiB/s").atLeast(1);
  private static final double MIB = 1 << 20;

  private final Function<RunningServer, Map<String, Object>> clientSettings;

  /** On the plaintext listener. */
  public JavaProduce() {
    this(server -> Map.of());
  }

  /** With client settings for each server, which may name another listener. */
  public JavaProduce(Function<RunningServer, Map<String, Object>> clientSettings) {
    this.clientSettings = clientSettings;
  }

  @Override
  public String name() {
    return "java-produce";
  }

  @Override
  public List<Figure> figures() {
    return List.of(RawFigures.PER_GIB.atMost(1), RATE);
  }

  @Override
  public Subject on(RunningServer server, Plan plan) throws Exception {
    return new Running(Serving.of(server, plan));
  }

  private final class Running extends ServedSubject {
    Running(Serving serving) {
      super(serving);
    }

    @Override
    Sample run(Duration span) throws Exception {
      Topic topic = serving.topic(1);
      byte[] value = Payload.ONE_KIB.value(new Random(1));
      Acknowledgements acknowledgements = new Acknowledgements();
      long records = 0;
      long end;
      long begun;
      double before;
      try (KafkaProducer<byte[], byte[]> producer =
          JavaClients.producer(topic, clientSettings.apply(serving.server()))) {
        producer.partitionsFor(topic.name());
        pageCache.touch();
        before = serving.cpuSeconds();
        begun = System.nanoTime();
        end = begun + span.toNanos();
        long most = serving.plan().sizes().mostBytes() / 2 / value.length;
        while (System.nanoTime() < end && records < most) {
          producer.send(new ProducerRecord<>(topic.name(), value), acknowledgements);
          records++;
        }
        producer.flush();
        end = System.nanoTime();
      }
      double cpuSeconds = serving.cpuSeconds() - before;
      pageCache.used(records * value.length);
      acknowledgements.requireAll();
      EndOffsets.requireAdded(topic, 0, records);
      topic.delete();
      double mebibytes = records * value.length / MIB;
      return new Sample()
          .with(RawFigures.PER_GIB, cpuSeconds * 1024 / mebibytes)
          .with(RATE, mebibytes * 1e9 / (end - begun));
    }
  }
}
