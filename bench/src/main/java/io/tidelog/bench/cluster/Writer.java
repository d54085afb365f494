package io.tidelog.bench.cluster;

import io.tidelog.bench.cluster.Cluster.Topic;
import io.tidelog.bench.wire.Payload;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.SynchronizedHistogram;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.compress.Compression;

/**
 * Kafka's Java producer, which by default is idempotent and uses acks=all. It writes to the
 * partitions of a topic in turn, as keyed records do. Each method waits for its acknowledgements.
 */
public final class Writer implements AutoCloseable {
  private static final int DIGITS = 3;

  private final Topic topic;
  private final byte[] value;
  private final KafkaProducer<byte[], byte[]> producer;
  private final AtomicReference<Exception> failure = new AtomicReference<>();
  private long sent;

  /**
   * @param settings those that differ from the producer's defaults
   */
  public Writer(Cluster cluster, Topic topic, int valueBytes, Map<String, Object> settings) {
    this.topic = topic;
    this.value = new Payload(1, valueBytes, Compression.NONE).value(new Random(1));
    this.producer = cluster.producer(settings);
  }

  /** The number of records so far. */
  long sent() {
    return sent;
  }

  /** Sends as fast as the producer accepts records. */
  public void burst(long records) throws IOException {
    for (long i = 0; i < records; i++) {
      send(() -> {});
    }
    flush();
  }

  /**
   * Sends at a fixed rate, whatever the cluster does.
   *
   * @param goesOn called before each record
   * @return the nanoseconds from the time at which each record was due to its acknowledgement
   */
  public Histogram atRate(int perSecond, BooleanSupplier goesOn) throws IOException {
    Histogram latencies = new SynchronizedHistogram(DIGITS);
    long everyNs = TimeUnit.SECONDS.toNanos(1) / perSecond;
    for (long next = System.nanoTime() + everyNs; goesOn.getAsBoolean(); next += everyNs) {
      long due = next;
      while (System.nanoTime() < due) {
        LockSupport.parkNanos(due - System.nanoTime());
      }
      send(() -> latencies.recordValue(System.nanoTime() - due));
    }
    flush();
    return latencies;
  }

  @SuppressWarnings("FutureReturnValueIgnored") // The callback handles both outcomes.
  private void send(Runnable done) {
    int partition = (int) (sent++ % topic.partitions());
    producer.send(
        new ProducerRecord<>(topic.name(), partition, null, value),
        (metadata, exception) -> {
          if (exception != null) {
            failure.compareAndSet(null, exception);
          }
          done.run();
        });
  }

  private void flush() throws IOException {
    producer.flush();
    if (failure.get() != null) {
      throw new IOException("a record could not be sent", failure.get());
    }
  }

  @Override
  public void close() {
    producer.close(Duration.ZERO);
  }
}
