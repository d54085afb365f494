package io.tidelog.it.guides;

import static org.awaitility.Awaitility.await;

import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The check after each guide. It is a program, because only a child process resolves the guide's
 * host names.
 */
final class NodeLoss {
  private NodeLoss() {}

  /**
   * Fails unless every partition of a new topic takes a record before and after a node is killed.
   *
   * @param args the brokers' addresses, the node's process id, and how many ms a failover may take
   */
  public static void main(String[] args) throws Exception {
    Properties client = new Properties();
    String file = System.getenv("TIDELOG_COMMAND_CONFIG");
    if (file != null) {
      try (InputStream in = Files.newInputStream(Path.of(file))) {
        client.load(in);
      }
    }
    client.put("bootstrap.servers", args[0]);
    String topic = "node-loss-" + UUID.randomUUID();
    int partitions = args[0].split(",", -1).length; // Each broker leads one.
    try (Admin admin = Admin.create(client)) {
      admin
          .createTopics(List.of(new NewTopic(topic, Optional.of(partitions), Optional.empty())))
          .all()
          .get();
    }
    client.put("acks", "all");
    write(client, topic, partitions, "before");

    ProcessHandle node = ProcessHandle.of(Long.parseLong(args[1])).orElseThrow();
    node.destroyForcibly();
    await().atMost(Duration.ofMinutes(1)).until(() -> !node.isAlive());

    client.put("request.timeout.ms", Integer.parseInt(args[2]) / 4);
    client.put("delivery.timeout.ms", args[2]);
    write(client, topic, partitions, "after");
  }

  private static void write(Properties client, String topic, int partitions, String when)
      throws InterruptedException {
    try (Producer<String, String> producer =
        new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
      List<Future<RecordMetadata>> sent =
          IntStream.range(0, partitions)
              .mapToObj(index -> producer.send(new ProducerRecord<>(topic, index, null, when)))
              .toList();
      for (Future<RecordMetadata> each : sent) {
        each.get();
      }
    } catch (ExecutionException e) {
      throw new AssertionError("A partition took no record " + when + " the kill", e);
    }
  }
}
