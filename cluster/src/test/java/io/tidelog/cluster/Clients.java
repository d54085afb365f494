package io.tidelog.cluster;

import io.tidelog.testkit.kafka.TestClients;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** Kafka's Java clients, for strings. */
final class Clients {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private Clients() {}

  /** Polls patiently, and treats an exception as "not yet". */
  static ConditionFactory eventually() {
    return Awaitility.await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(20))
        .pollInSameThread()
        .ignoreExceptions();
  }

  static KafkaProducer<String, String> producer(String bootstrap, Map<String, Object> settings) {
    return TestClients.producer(bootstrap, settings);
  }

  /** All committed records of a partition. */
  static List<ConsumerRecord<String, String>> read(String bootstrap, TopicPartition partition) {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            bootstrap,
            "isolation.level",
            "read_committed",
            "auto.offset.reset",
            "earliest",
            "fetch.max.wait.ms",
            10);
    try (KafkaConsumer<String, String> consumer = TestClients.consumer(settings)) {
      consumer.assign(List.of(partition));
      return TestClients.readToEnd(consumer, partition);
    }
  }

  static List<String> values(String bootstrap, TopicPartition partition) {
    return read(bootstrap, partition).stream().map(ConsumerRecord::value).toList();
  }
}
