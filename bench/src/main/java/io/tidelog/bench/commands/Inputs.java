package io.tidelog.bench.commands;

import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

/** Creates what {@link CommandLoads.Input} describes. */
final class Inputs {
  private static final int DISTINCT_ORDERS = 100_000;
  private static final int TOPICS_PER_GROUP = 5;

  private Inputs() {}

  static void awaitBroker(int port) throws Exception {
    try (Admin admin = Admin.create(client(port))) {
      admin.listTopics().names().get();
    }
  }

  /** JSON values of about 110 bytes. The count is a multiple of 100,000. */
  static void writeOrders(Path directory, int count) throws IOException {
    Random random = new Random(1);
    Map<String, StringBuilder> blocks =
        Map.of(
            "values",
            new StringBuilder(),
            "keyed",
            new StringBuilder(),
            "json",
            new StringBuilder());
    for (int i = 0; i < DISTINCT_ORDERS; i++) {
      String value =
          "{\"id\":%d,\"customer\":\"c%d\",\"status\":\"PAID\",\"total\":%d,\"note\":\"lamp and blanket %x\"}"
              .formatted(i, random.nextInt(1_000_000), random.nextInt(100_000), random.nextLong());
      blocks.get("values").append(value + "\n");
      blocks.get("keyed").append("key-" + i + "|" + value + "\n");
      blocks
          .get("json")
          .append(
              "{\"key\":\"key-" + i + "\",\"value\":\"" + value.replace("\"", "\\\"") + "\"}\n");
    }
    for (var block : blocks.entrySet()) {
      try (Writer file = Files.newBufferedWriter(directory.resolve(block.getKey()))) {
        for (int i = 0; i < count / DISTINCT_ORDERS; i++) {
          file.append(block.getValue());
        }
      }
    }
  }

  static void createTopics(int port, int count) throws Exception {
    List<String> names = IntStream.range(0, count).mapToObj(i -> "topic-" + i).toList();
    List<Future<?>> responses = new ArrayList<>();
    try (Admin admin = Admin.create(client(port));
        var producer =
            new KafkaProducer<>(client(port), new StringSerializer(), new StringSerializer())) {
      for (List<String> some : names.stream().gather(Gatherers.windowFixed(500)).toList()) {
        admin
            .createTopics(some.stream().map(name -> new NewTopic(name, 1, (short) 1)).toList())
            .all()
            .get();
      }
      names.forEach(name -> responses.add(producer.send(new ProducerRecord<>(name, "value"))));
      for (int i = 0; i < count; i += TOPICS_PER_GROUP) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        names
            .subList(i, i + TOPICS_PER_GROUP)
            .forEach(name -> offsets.put(new TopicPartition(name, 0), new OffsetAndMetadata(0)));
        responses.add(admin.alterConsumerGroupOffsets("group-" + i, offsets).all());
      }
      for (Future<?> response : responses) {
        response.get();
      }
    }
  }

  private static Map<String, Object> client(int port) {
    return Map.of("bootstrap.servers", "127.0.0.1:" + port, "retry.backoff.ms", 1);
  }
}
