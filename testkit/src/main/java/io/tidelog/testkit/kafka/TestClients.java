package io.tidelog.testkit.kafka;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Creates Kafka's Java clients for strings or bytes. They have Kafka's default configs, apart from
 * the configs that the caller passes. The caller closes them.
 */
public final class TestClients {
  private static final Duration READ_LIMIT = Duration.ofMinutes(2);

  private TestClients() {}

  public static KafkaProducer<String, String> producer(Map<String, ?> configs) {
    return new KafkaProducer<>(
        new HashMap<String, Object>(configs), new StringSerializer(), new StringSerializer());
  }

  public static KafkaProducer<String, String> producer(String bootstrap, Map<String, ?> configs) {
    return producer(at(bootstrap, configs));
  }

  public static KafkaProducer<String, String> producer(String bootstrap) {
    return producer(bootstrap, Map.of());
  }

  public static KafkaProducer<byte[], byte[]> bytesProducer(Map<String, ?> configs) {
    return new KafkaProducer<>(
        new HashMap<String, Object>(configs), new ByteArraySerializer(), new ByteArraySerializer());
  }

  public static KafkaProducer<byte[], byte[]> bytesProducer(
      String bootstrap, Map<String, ?> configs) {
    return bytesProducer(at(bootstrap, configs));
  }

  public static KafkaProducer<byte[], byte[]> bytesProducer(String bootstrap) {
    return bytesProducer(bootstrap, Map.of());
  }

  public static KafkaConsumer<String, String> consumer(Map<String, ?> configs) {
    return new KafkaConsumer<>(
        new HashMap<String, Object>(configs), new StringDeserializer(), new StringDeserializer());
  }

  public static KafkaConsumer<String, String> consumer(String bootstrap, Map<String, ?> configs) {
    return consumer(at(bootstrap, configs));
  }

  public static KafkaConsumer<String, String> consumer(String bootstrap) {
    return consumer(bootstrap, Map.of());
  }

  public static KafkaConsumer<byte[], byte[]> bytesConsumer(Map<String, ?> configs) {
    return new KafkaConsumer<>(
        new HashMap<String, Object>(configs),
        new ByteArrayDeserializer(),
        new ByteArrayDeserializer());
  }

  public static KafkaConsumer<byte[], byte[]> bytesConsumer(
      String bootstrap, Map<String, ?> configs) {
    return bytesConsumer(at(bootstrap, configs));
  }

  public static KafkaConsumer<byte[], byte[]> bytesConsumer(String bootstrap) {
    return bytesConsumer(bootstrap, Map.of());
  }

  private static Map<String, Object> at(String bootstrap, Map<String, ?> configs) {
    Map<String, Object> all = new HashMap<>(configs);
    all.put("bootstrap.servers", bootstrap);
    return all;
  }

  /** Polls an assigned partition from the consumer's position to the end offset that it has now. */
  public static <K, V> List<ConsumerRecord<K, V>> readToEnd(
      Consumer<K, V> consumer, TopicPartition partition) {
    long end = consumer.endOffsets(List.of(partition)).get(partition);
    List<ConsumerRecord<K, V>> records = new ArrayList<>();
    long deadline = System.nanoTime() + READ_LIMIT.toNanos();
    while (consumer.position(partition) < end) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError(
            partition + " was read only to " + consumer.position(partition) + " of " + end);
      }
      consumer.poll(Duration.ofMillis(20)).forEach(records::add);
    }
    return records;
  }
}
