package io.tidelog.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.kafka.TestClients;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.Future;
import java.util.function.LongFunction;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.ShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Kafka's Java clients at work on share groups. */
public final class Queues {
  /** Broker settings for short tests, for Kafka and Tidelog alike. */
  public static final Map<String, String> QUICK =
      Map.of(
          "share.coordinator.state.topic.num.partitions", "1",
          "share.coordinator.state.topic.replication.factor", "1",
          "share.coordinator.state.topic.min.isr", "1",
          "group.share.min.record.lock.duration.ms", "1000",
          "group.share.min.heartbeat.interval.ms", "200",
          "group.share.heartbeat.interval.ms", "200",
          "group.share.assignment.interval.ms", "0");

  public static final Map<String, String> TAKES_DEAD_LETTERS =
      Map.of("errors.deadletterqueue.group.enable", "true");

  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final Duration POLL = Duration.ofMillis(200);

  private Queues() {}

  /** Makes a group begin at the first record, and sets further configs, each as NAME=VALUE. */
  public static void configure(Admin admin, String group, String... configs) throws Exception {
    List<AlterConfigOp> edits = new ArrayList<>();
    List<String> all = new ArrayList<>(List.of(configs));
    all.add("share.auto.offset.reset=earliest");
    for (String config : all) {
      String[] parts = config.split("=", 2);
      edits.add(new AlterConfigOp(new ConfigEntry(parts[0], parts[1]), AlterConfigOp.OpType.SET));
    }
    admin
        .incrementalAlterConfigs(
            Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), edits))
        .all()
        .get();
  }

  /** Writes one batch to partition 0. */
  public static void produce(String bootstrap, String topic, int count) throws Exception {
    try (var producer = TestClients.producer(bootstrap, Map.of("linger.ms", 10_000))) {
      List<Future<?>> sent = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        sent.add(producer.send(new ProducerRecord<>(topic, 0, "key " + i, "job " + i)));
      }
      producer.flush();
      for (Future<?> result : sent) {
        result.get();
      }
    }
  }

  /** A member that acknowledges each record itself. */
  public static ShareConsumer<String, String> member(
      String bootstrap, String group, String topic, Map<String, Object> settings) {
    Map<String, Object> all = new HashMap<>(settings);
    all.put("bootstrap.servers", bootstrap);
    all.put("group.id", group);
    all.put("share.acknowledgement.mode", "explicit");
    var member = new KafkaShareConsumer<>(all, new StringDeserializer(), new StringDeserializer());
    member.subscribe(List.of(topic));
    return member;
  }

  /**
   * Polls until it has at least so many records, and commits their acknowledgements.
   *
   * @param verdicts by offset
   * @return each delivery as OFFSET#COUNT
   */
  public static List<String> take(
      ShareConsumer<String, String> member, int count, LongFunction<AcknowledgeType> verdicts) {
    List<String> deliveries = new ArrayList<>();
    Instant deadline = Instant.now().plus(PATIENCE);
    while (deliveries.size() < count) {
      assertThat(Instant.now()).as("got only %s", deliveries).isBefore(deadline);
      for (ConsumerRecord<String, String> record : member.poll(POLL)) {
        deliveries.add(record.offset() + "#" + record.deliveryCount().orElseThrow());
        member.acknowledge(record, verdicts.apply(record.offset()));
      }
      assertThat(member.commitSync().values()).allMatch(Optional::isEmpty);
    }
    return deliveries;
  }

  public static Map<TopicPartition, SharePartitionOffsetInfo> offsets(Admin admin, String group)
      throws Exception {
    return admin
        .listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec()))
        .partitionsToOffsetInfo(group)
        .get();
  }

  /** All that partition 0 of a topic holds now. */
  public static List<ConsumerRecord<String, String>> read(String bootstrap, String topic) {
    TopicPartition partition = new TopicPartition(topic, 0);
    List<ConsumerRecord<String, String>> records = new ArrayList<>();
    try (var consumer = TestClients.consumer(bootstrap, Map.of("auto.offset.reset", "earliest"))) {
      consumer.assign(List.of(partition));
      TestClients.readToEnd(consumer, partition).forEach(records::add);
    }
    return records;
  }

  /** One of a dead letter's headers, without their common prefix. */
  public static String header(ConsumerRecord<?, ?> letter, String name) {
    return new String(letter.headers().lastHeader("__dlq.errors." + name).value(), UTF_8);
  }

  /** The key, the value and the headers of a record. */
  static String describe(ConsumerRecord<String, String> record) {
    StringJoiner text = new StringJoiner(", ").add(record.key()).add(record.value());
    record.headers().forEach(each -> text.add(each.key() + "=" + new String(each.value(), UTF_8)));
    return text.toString();
  }
}
