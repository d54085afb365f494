package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.embedded.EmbeddedTidelog;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Rolls, deletes and compacts segments under a consumer, and deletes and creates a topic while
 * another consumer leaves a large fetch unread.
 */
public final class Churn {
  static final Map<String, String> SETTINGS =
      Map.of(
          "log.retention.check.interval.ms",
          "100",
          "log.initial.task.delay.ms",
          "0",
          "log.cleaner.backoff.ms",
          "100",
          "log.segment.delete.delay.ms",
          "0",
          "auto.create.topics.enable",
          "false");

  private static final TopicPartition RETAINED = new TopicPartition("retained", 0);
  private static final TopicPartition COMPACTED = new TopicPartition("compacted", 0);
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
  private static final String PADDING = " ".repeat(100_000);
  private static final int RECORDS = 4;
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private Churn() {}

  /** On an embedded broker. The argument is the number of rounds. */
  public static void main(String[] args) throws Exception {
    try (EmbeddedTidelog broker = EmbeddedTidelog.builder().settings(SETTINGS).start()) {
      run(broker.bootstrapServers(), Integer.parseInt(args[0]));
    }
    System.out.println("done");
  }

  static void run(String servers, int rounds) throws Exception {
    Map<String, Object> client =
        Map.of(
            "bootstrap.servers",
            servers,
            "retry.backoff.ms",
            "5",
            "linger.ms",
            "0",
            "fetch.max.wait.ms",
            "50",
            "auto.offset.reset",
            "earliest",
            "max.poll.records",
            "1000");
    long end = (long) rounds * RECORDS;
    try (Admin admin = Admin.create(client)) {
      admin
          .createTopics(
              List.of(
                  topic(
                      RETAINED,
                      Map.of("internal.segment.bytes", "250000", "retention.bytes", "500000")),
                  topic(
                      COMPACTED,
                      Map.of(
                          "internal.segment.bytes",
                          "250000",
                          "cleanup.policy",
                          "compact",
                          "min.cleanable.dirty.ratio",
                          "0.01"))))
          .all()
          .get();
      CompletableFuture<Integer> reader =
          CompletableFuture.supplyAsync(() -> read(client, List.of(RETAINED, COMPACTED), end));
      for (int round = 0; round < rounds; round++) {
        admin.createTopics(List.of(topic(ORDERS, Map.of()))).all().get();
        write(client, round);
        try (KafkaConsumer<String, String> stalled = consumer(client, List.of(ORDERS))) {
          // This poll sends the next fetch, whose response no socket buffer holds.
          await()
              .pollInSameThread()
              .pollDelay(Duration.ZERO)
              .atMost(PATIENCE)
              .until(() -> check(stalled, Duration.ofSeconds(1)) > 0);
          admin.deleteTopics(List.of(ORDERS.topic())).all().get();
          admin.createTopics(List.of(topic(ORDERS, Map.of()))).all().get();
          admin.deleteTopics(List.of(ORDERS.topic())).all().get();
        }
      }
      assertThat(reader.get()).isPositive();
    }
    for (TopicPartition shrinking : List.of(RETAINED, COMPACTED)) {
      await().atMost(PATIENCE).until(() -> read(client, List.of(shrinking), end) < 10);
    }
  }

  private static NewTopic topic(TopicPartition partition, Map<String, String> configs) {
    return new NewTopic(partition.topic(), 1, (short) 1).configs(configs);
  }

  /** Each value starts with its offset. */
  private static void write(Map<String, Object> client, int round) throws Exception {
    try (var producer =
        new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
      for (int i = 0; i < 20; i++) {
        producer.send(new ProducerRecord<>(ORDERS.topic(), i + PADDING)).get();
      }
      for (int offset = round * RECORDS; offset < (round + 1) * RECORDS; offset++) {
        producer.send(new ProducerRecord<>(RETAINED.topic(), offset + PADDING)).get();
        producer.send(new ProducerRecord<>(COMPACTED.topic(), "key", offset + PADDING)).get();
      }
    }
  }

  private static KafkaConsumer<String, String> consumer(
      Map<String, Object> client, List<TopicPartition> partitions) {
    var consumer =
        new KafkaConsumer<>(
            new HashMap<>(client), new StringDeserializer(), new StringDeserializer());
    consumer.assign(partitions);
    return consumer;
  }

  /** Returns the number of records up to the end. */
  private static int read(Map<String, Object> client, List<TopicPartition> partitions, long end) {
    int count = 0;
    try (KafkaConsumer<String, String> consumer = consumer(client, partitions)) {
      while (partitions.stream().anyMatch(partition -> consumer.position(partition) < end)) {
        count += check(consumer, Duration.ofMillis(50));
      }
    }
    return count;
  }

  private static int check(KafkaConsumer<String, String> consumer, Duration timeout) {
    var records = consumer.poll(timeout);
    for (ConsumerRecord<String, String> record : records) {
      assertThat(record.value().equals(record.offset() + PADDING))
          .as("offset %d", record.offset())
          .isTrue();
    }
    return records.count();
  }
}
