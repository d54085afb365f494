package io.tidelog.bench.load;

import io.tidelog.bench.wire.Payload;
import io.tidelog.bench.wire.Topic;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** A producer and a consumer that go as fast as a server's quotas let them. */
public final class ThrottledClients {
  /** More than a minute at 1 MB/s needs, so that a quota without effect shows. */
  private static final long FILL_BYTES = 1L << 28;

  private static final Duration POLL = Duration.ofMillis(100);

  private final Topic empty;
  private final Topic filled;
  private final Map<String, Object> settings;
  private final Duration settle;
  private final Duration span;

  /**
   * Creates the topics.
   *
   * @param settings the clients' settings, with the user that has the quotas
   * @param settle how long the clients run before their bytes count
   * @param span how long their bytes count
   */
  public ThrottledClients(
      Serving serving, Map<String, Object> settings, Duration settle, Duration span)
      throws Exception {
    this.empty = serving.topic(1);
    this.filled = Written.fill(serving, FILL_BYTES).topic();
    this.settings = settings;
    this.settle = settle;
    this.span = span;
  }

  /** Produces, and returns the bytes of values that were acknowledged per second. */
  public double produce() throws IOException {
    byte[] value = Payload.ONE_KIB.value(new Random(1));
    Acknowledgements acknowledgements = new Acknowledgements();
    KafkaProducer<byte[], byte[]> producer = JavaClients.producer(empty, settings);
    try {
      Meter meter = new Meter();
      while (meter.isRunning()) {
        producer.send(
            new ProducerRecord<>(empty.name(), value),
            (metadata, failure) -> {
              acknowledgements.onCompletion(metadata, failure);
              meter.count(value.length);
            });
      }
      acknowledgements.requireAll();
      return meter.bytesPerSecond();
    } finally {
      // Its buffer would take half a minute to drain.
      producer.close(Duration.ZERO);
    }
  }

  /** Consumes, and returns the bytes of values that arrived per second. */
  public double consume() {
    try (KafkaConsumer<byte[], byte[]> consumer = JavaClients.consumer(filled, settings)) {
      Meter meter = new Meter();
      while (meter.isRunning()) {
        for (ConsumerRecord<byte[], byte[]> each : consumer.poll(POLL)) {
          meter.count(each.value().length);
        }
      }
      return meter.bytesPerSecond();
    }
  }

  private final class Meter {
    private final long fromNs = System.nanoTime() + settle.toNanos();
    private final AtomicLong bytes = new AtomicLong();

    boolean isRunning() {
      return System.nanoTime() - fromNs < span.toNanos();
    }

    void count(int more) {
      if (System.nanoTime() - fromNs >= 0 && isRunning()) {
        bytes.addAndGet(more);
      }
    }

    double bytesPerSecond() {
      return bytes.get() * 1e9 / span.toNanos();
    }
  }
}
