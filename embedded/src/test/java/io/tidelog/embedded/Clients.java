package io.tidelog.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.kafka.TestClients;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** Kafka's clients, outside the isolated class loader. Their settings are name, value, name… */
final class Clients {
  private Clients() {}

  private static Map<String, Object> with(Map<String, Object> properties, String... settings) {
    properties.putAll(Map.of("retry.backoff.ms", "5", "reconnect.backoff.ms", "5"));
    for (int i = 0; i < settings.length; i += 2) {
      properties.put(settings[i], settings[i + 1]);
    }
    return properties;
  }

  static KafkaProducer<String, String> producer(EmbeddedTidelog broker, String... settings) {
    return producer(broker.clientProperties(), settings);
  }

  static KafkaProducer<String, String> producer(Map<String, Object> base, String... settings) {
    return TestClients.producer(with(base, settings));
  }

  static KafkaConsumer<String, String> consumer(EmbeddedTidelog broker, String... settings) {
    Map<String, Object> properties = with(broker.clientProperties(), settings);
    properties.putAll(Map.of("auto.offset.reset", "earliest", "fetch.max.wait.ms", "20"));
    return TestClients.consumer(properties);
  }

  static Admin admin(EmbeddedTidelog broker) {
    return Admin.create(with(broker.clientProperties()));
  }

  /** Writes each value with the same key, and waits for it. */
  static void write(EmbeddedTidelog broker, String topic, String... values)
      throws ExecutionException, InterruptedException {
    try (var producer = producer(broker)) {
      for (String value : values) {
        producer.send(new ProducerRecord<>(topic, 0, "key", value)).get();
      }
    }
  }

  /** The committed values of partition 0. */
  static List<String> read(EmbeddedTidelog broker, String topic) {
    TopicPartition partition = new TopicPartition(topic, 0);
    List<String> values = new ArrayList<>();
    try (var consumer = consumer(broker, "isolation.level", "read_committed")) {
      consumer.assign(List.of(partition));
      TestClients.readToEnd(consumer, partition).forEach(record -> values.add(record.value()));
    }
    return values;
  }

  static long offset(Admin admin, String topic, OffsetSpec spec)
      throws ExecutionException, InterruptedException {
    var offsets = admin.listOffsets(Map.of(new TopicPartition(topic, 0), spec)).all().get();
    assertThat(offsets).hasSize(1);
    return offsets.values().iterator().next().offset();
  }
}
