package io.tidelog.released;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.StringDeserializer;

/** The recorded files of the release, and what Kafka's clients see of a data directory. */
final class Release {
  static final Path FILES = Path.of("src", "test", "resources", "released");

  /** The stored offsets and transactional ids must not expire as the recording gets older. */
  private static final String FOREVER = Integer.toString(Integer.MAX_VALUE);

  private Release() {}

  static List<String> lines(String name) throws IOException {
    return Files.readAllLines(FILES.resolve(name));
  }

  /** Extracts a recorded data directory. */
  static Path extract(String name, Path parent) throws IOException {
    Path data = parent.resolve("data");
    try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(FILES.resolve(name)))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path file = data.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        Files.copy(zip, file);
      }
    }
    return data;
  }

  static BrokerSettings settings(Path data) {
    return BrokerSettings.embedded(data)
        .with("offsets.topic.num.partitions", "2")
        .with("transaction.state.log.num.partitions", "2")
        .with("offsets.retention.minutes", FOREVER)
        .with("transactional.id.expiration.ms", FOREVER)
        .with("transaction.remove.expired.transaction.cleanup.interval.ms", FOREVER)
        .with("log.retention.ms", "-1");
  }

  static Map<String, Object> client(Broker broker) {
    return new HashMap<>(Map.of("bootstrap.servers", "127.0.0.1:" + broker.port()));
  }

  /** The cluster id, topics, configs, records, group offsets and transactions, a line each. */
  static List<String> served(Broker broker) throws Exception {
    List<String> lines = new ArrayList<>();
    try (Admin admin = Admin.create(client(broker))) {
      lines.add("cluster " + admin.describeCluster().clusterId().get());
      for (String name : new TreeSet<>(admin.listTopics().names().get())) {
        TopicDescription topic =
            admin.describeTopics(List.of(name)).allTopicNames().get().get(name);
        lines.add("topic %s %s %s".formatted(name, topic.topicId(), configs(admin, name)));
        for (int partition = 0; partition < topic.partitions().size(); partition++) {
          for (String isolation : List.of("read_uncommitted", "read_committed")) {
            read(broker, new TopicPartition(name, partition), isolation, lines);
          }
        }
      }
      Set<String> state = new TreeSet<>();
      for (var group : admin.listGroups().all().get()) {
        admin
            .listConsumerGroupOffsets(group.groupId())
            .partitionsToOffsetAndMetadata()
            .get()
            .forEach(
                (partition, at) ->
                    state.add(
                        "group %s %s %d %s"
                            .formatted(group.groupId(), partition, at.offset(), at.metadata())));
      }
      for (var listed : admin.listTransactions().all().get()) {
        state.add(
            "transaction %s %d %s"
                .formatted(listed.transactionalId(), listed.producerId(), listed.state()));
      }
      lines.addAll(state);
    }
    return lines;
  }

  /** The broker's configs that have a default, with it. */
  static Map<String, String> brokerConfigs(Broker broker) throws Exception {
    Map<String, String> defaults = new HashMap<>();
    try (Admin admin = Admin.create(client(broker))) {
      String id = admin.describeCluster().nodes().get().iterator().next().idString();
      ConfigResource resource = new ConfigResource(ConfigResource.Type.BROKER, id);
      for (var entry :
          admin.describeConfigs(List.of(resource)).all().get().get(resource).entries()) {
        if (entry.isDefault() && entry.value() != null) {
          defaults.put(entry.name(), entry.value());
        }
      }
    }
    return defaults;
  }

  private static Set<String> configs(Admin admin, String topic) throws Exception {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    Set<String> set = new TreeSet<>();
    for (var entry : admin.describeConfigs(List.of(resource)).all().get().get(resource).entries()) {
      if (entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG) {
        set.add(entry.name() + "=" + entry.value());
      }
    }
    return set;
  }

  private static void read(
      Broker broker, TopicPartition partition, String isolation, List<String> lines) {
    Map<String, Object> configs = client(broker);
    configs.put("isolation.level", isolation);
    configs.put("fetch.max.wait.ms", "10");
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(configs, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      lines.add(
          "%s %s from %d to %d".formatted(partition, isolation, consumer.position(partition), end));
      while (consumer.position(partition) < end) {
        for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(20))) {
          StringBuilder line =
              new StringBuilder(
                  "  %d %d %s %s"
                      .formatted(
                          record.offset(), record.timestamp(), record.key(), record.value()));
          for (Header header : record.headers()) {
            line.append(' ')
                .append(header.key())
                .append('=')
                .append(new String(header.value(), UTF_8));
          }
          lines.add(line.toString());
        }
      }
    }
  }
}
