package io.tidelog.bench.tiered;

import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.wire.Topic;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** A tiered topic with one partition, used through Kafka's Java clients. */
record TieredTopic(Topic topic) {
  private static final long GIVE_UP_NS = TimeUnit.MINUTES.toNanos(3);

  static KafkaProducer<byte[], byte[]> producer(int port, int batchBytes) {
    return new KafkaProducer<>(
        Map.of("bootstrap.servers", "127.0.0.1:" + port, "batch.size", batchBytes),
        new ByteArraySerializer(),
        new ByteArraySerializer());
  }

  private Map<String, Object> client() {
    return Map.of("bootstrap.servers", "127.0.0.1:" + topic.port(), "reconnect.backoff.max.ms", 50);
  }

  private TopicPartition partition() {
    return new TopicPartition(topic.name(), 0);
  }

  void produce(long records, byte[] value) {
    try (KafkaProducer<byte[], byte[]> producer = producer(topic.port(), 128 << 10)) {
      for (long i = 0; i < records; i++) {
        producer.send(new ProducerRecord<>(topic.name(), value));
      }
    }
  }

  /** Waits until ListOffsets returns at least this offset. */
  void awaitOffset(RunningServer server, OffsetSpec spec, long least) throws Exception {
    long startNs = System.nanoTime();
    try (Admin admin = Admin.create(client())) {
      while (admin
              .listOffsets(Map.of(partition(), spec))
              .partitionResult(partition())
              .get()
              .offset()
          < least) {
        server.requireAlive();
        if (System.nanoTime() - startNs > GIVE_UP_NS) {
          throw new IOException(topic.name() + " did not reach offset " + least);
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
      }
    }
  }

  /** Reads the first records with a consumer's default settings. Returns MiB of values a second. */
  double consume(long records) throws IOException {
    try (KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(client(), new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(List.of(partition()));
      consumer.seek(partition(), 0);
      long startNs = System.nanoTime();
      long bytes = 0;
      for (long next = 0; next < records; ) {
        for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofSeconds(1))) {
          if (record.offset() != next++) {
            throw new IOException("Got offset " + record.offset() + " out of order");
          }
          bytes += record.value().length;
        }
        if (System.nanoTime() - startNs > GIVE_UP_NS) {
          throw new IOException("Read only " + next + " of " + records + " records");
        }
      }
      return bytes / (double) (1 << 20) / ((System.nanoTime() - startNs) / 1e9);
    }
  }
}
