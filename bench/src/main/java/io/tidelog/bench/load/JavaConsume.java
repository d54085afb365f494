package io.tidelog.bench.load;

import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.RunningServer;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;

/** Kafka's Java consumer with its defaults, 1 KiB records from the page cache. */
public final class JavaConsume implements Load.OfRequests {
  private static final Duration POLL = Duration.ofSeconds(10);
  private static final long FILL_BYTES = 1L << 28;
  private static final double MIB = 1 << 20;

  private final Function<RunningServer, Map<String, Object>> clientSettings;

  /** On the plaintext listener. */
  public JavaConsume() {
    this(server -> Map.of());
  }

  /** With client settings for each server, which may name another listener. */
  public JavaConsume(Function<RunningServer, Map<String, Object>> clientSettings) {
    this.clientSettings = clientSettings;
  }

  @Override
  public String name() {
    return "java-consume";
  }

  @Override
  public List<Figure> figures() {
    return List.of(RawFigures.PER_GIB.atMost(1), JavaProduce.RATE);
  }

  @Override
  public Subject on(RunningServer server, Plan plan) throws Exception {
    Serving serving = Serving.of(server, plan);
    return new Running(serving, Written.fill(serving, FILL_BYTES));
  }

  private final class Running extends ServedSubject {
    private final Written written;

    Running(Serving serving, Written written) {
      super(serving);
      this.written = written;
    }

    @Override
    public void close() throws IOException {
      written.topic().delete();
      super.close();
    }

    @Override
    Sample run(Duration span) throws IOException {
      double before = serving.cpuSeconds();
      long begun = System.nanoTime();
      long bytes = 0;
      while (System.nanoTime() - begun < span.toNanos()) {
        bytes += readAll();
      }
      long end = System.nanoTime();
      double cpuSeconds = serving.cpuSeconds() - before;
      return new Sample()
          .with(RawFigures.PER_GIB, cpuSeconds * 1024 * MIB / bytes)
          .with(JavaProduce.RATE, bytes / MIB * 1e9 / (end - begun));
    }

    private long readAll() throws IOException {
      long next = 0;
      long bytes = 0;
      try (KafkaConsumer<byte[], byte[]> consumer =
          JavaClients.consumer(written.topic(), clientSettings.apply(serving.server()))) {
        while (next < written.records()) {
          long before = next;
          for (ConsumerRecord<byte[], byte[]> each : consumer.poll(POLL)) {
            if (each.offset() != next) {
              throw new IOException("offset " + each.offset() + " came, expected " + next);
            }
            next++;
            bytes += each.value().length;
          }
          if (next == before) {
            throw new IOException("nothing came within " + POLL + " at offset " + next);
          }
        }
      }
      return bytes;
    }
  }
}
