package io.tidelog.it;

import static io.tidelog.it.CloneTool.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.kafka.TestClients;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;

/** Fills a source with the kinds of logs and commits that are hard to copy. */
public final class CloneLoad implements AutoCloseable {
  static final List<String> TOPICS = List.of("codecs", "table", "transactions", "emptied");

  /** Each is named after the protocol with which it reads the copy. */
  static final List<String> GROUPS = List.of("classic", "consumer");

  static final int PARTITIONS = 3;

  private final String bootstrap;
  private final Admin admin;
  private final long timeMs = System.currentTimeMillis() - 3_600_000;

  /** Creates the topics, with the default replication factor. */
  public CloneLoad(String bootstrap) throws Exception {
    this.bootstrap = bootstrap;
    this.admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
    for (String topic : TOPICS) {
      create(
          topic,
          topic.equals("table")
              ? Map.of("cleanup.policy", "compact", "segment.ms", "600000")
              : Map.of());
    }
  }

  static List<TopicPartition> partitionsOf(List<String> topics) {
    return topics.stream()
        .flatMap(topic ->
            IntStream.range(0, PARTITIONS).mapToObj(index -> new TopicPartition(topic, index)))
        .toList();
  }

  void create(String topic, Map<String, String> configs) throws Exception {
    admin
        .createTopics(
            List.of(
                new NewTopic(topic, Optional.of(PARTITIONS), Optional.empty()).configs(configs)))
        .all()
        .get();
    patiently()
        .ignoreExceptions()
        .until(() -> !ends(topic, IsolationLevel.READ_UNCOMMITTED).isEmpty());
  }

  /** Returns when the source has stopped changing. */
  public void write() throws Exception {
    for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
      try (var producer = producer("compression.type", codec)) {
        send(producer, "codecs", timeMs, codec, "a", "b", "c");
        send(producer, "table", timeMs, codec, "replaced", "deleted", codec);
        send(producer, "emptied", timeMs, codec, "a");
      }
    }
    compactTable();
    writeTransactions();
    commit();
    Map<TopicPartition, RecordsToDelete> starts = new HashMap<>();
    partitionsOf(List.of("emptied"))
        .forEach(partition -> starts.put(partition, RecordsToDelete.beforeOffset(5)));
    // Both are inside a batch, and the second is inside an aborted transaction.
    starts.put(new TopicPartition("codecs", 0), RecordsToDelete.beforeOffset(4));
    starts.put(new TopicPartition("transactions", 0), RecordsToDelete.beforeOffset(1));
    admin.deleteRecords(starts).all().get();
  }

  /** Writes this many batches of 16 KiB to each partition, also in message format 1. */
  void writeBulk(String topic, int batches) throws Exception {
    try (var producer = producer("enable.idempotence", "false")) {
      for (int i = 0; i < batches; i++) {
        send(producer, topic, timeMs, "x".repeat(16 << 10), "key" + i);
      }
    }
  }

  private void compactTable() throws Exception {
    try (var producer = producer("compression.type", "none")) {
      send(producer, "table", timeMs, "a batch that disappears", "deleted");
      send(producer, "table", timeMs, null, "deleted");
      send(producer, "table", timeMs + 1_200_000, "rolls the segment", "last");
    }
    try (var consumer = reader(GROUPS.get(0))) {
      for (TopicPartition partition : partitionsOf(List.of("table"))) {
        patiently().untilAsserted(() -> assertThat(read(consumer, partition)).hasSize(8));
      }
    }
    // The copy inherits this, so that neither side rewrites a batch before the comparison.
    var freeze =
        new AlterConfigOp(
            new ConfigEntry("min.compaction.lag.ms", "86400000"), AlterConfigOp.OpType.SET);
    admin
        .incrementalAlterConfigs(
            Map.of(new ConfigResource(ConfigResource.Type.TOPIC, "table"), List.of(freeze)))
        .all()
        .get();
  }

  private void writeTransactions() throws Exception {
    try (var aborts = producer("transactional.id", "aborts");
        var commits = producer("transactional.id", "commits")) {
      aborts.initTransactions();
      commits.initTransactions();
      for (int round = 0; round < 3; round++) {
        aborts.beginTransaction();
        commits.beginTransaction();
        send(aborts, "transactions", timeMs, "aborted", "a", "b");
        send(commits, "transactions", timeMs, "committed", "a", "b");
        commits.commitTransaction();
        aborts.abortTransaction();
      }
    }
    patiently()
        .untilAsserted(() ->
            assertThat(ends("transactions", IsolationLevel.READ_COMMITTED)).containsOnly(18L));
  }

  /** The groups have read half of each partition, and all of those that will be emptied. */
  private void commit() {
    for (String group : GROUPS) {
      try (var consumer = reader(group)) {
        for (TopicPartition partition : partitionsOf(TOPICS)) {
          var records = read(consumer, partition);
          var last =
              records.get(
                  partition.topic().equals("emptied") ? records.size() - 1 : records.size() / 2);
          consumer.commitSync(
              Map.of(
                  partition,
                  new OffsetAndMetadata(last.offset() + 1, last.leaderEpoch(), "by " + group)));
        }
      }
    }
  }

  /** What a careless reader would add to: all topics, the groups, and the log of their commits. */
  List<Object> traces() throws Exception {
    Set<String> topics = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
    List<Object> traces = new ArrayList<>(new TreeSet<>(topics));
    traces.add(Set.copyOf(admin.listGroups().all().get()));
    if (topics.contains("__consumer_offsets")) {
      traces.add(ends("__consumer_offsets", IsolationLevel.READ_UNCOMMITTED));
    }
    return traces;
  }

  private List<Long> ends(String topic, IsolationLevel isolation) throws Exception {
    List<TopicPartition> partitions = partitionsOf(List.of(topic));
    Map<TopicPartition, OffsetSpec> latest = new HashMap<>();
    partitions.forEach(partition -> latest.put(partition, OffsetSpec.latest()));
    var found = admin.listOffsets(latest, new ListOffsetsOptions(isolation)).all().get();
    return partitions.stream().map(partition -> found.get(partition).offset()).toList();
  }

  private KafkaProducer<String, String> producer(String config, String value) {
    return TestClients.producer(bootstrap, Map.of("linger.ms", 60_000, config, value));
  }

  /** Writes one batch to each partition. */
  private static void send(
      KafkaProducer<String, String> producer,
      String topic,
      long timestamp,
      @Nullable String value,
      String... keys)
      throws Exception {
    List<Future<?>> sent = new ArrayList<>();
    for (int index = 0; index < PARTITIONS; index++) {
      for (String key : keys) {
        sent.add(producer.send(new ProducerRecord<>(topic, index, timestamp, key, value)));
      }
    }
    producer.flush();
    for (Future<?> result : sent) {
      result.get();
    }
  }

  private KafkaConsumer<String, String> reader(String group) {
    return TestClients.consumer(
        bootstrap, Map.of("group.id", group, "enable.auto.commit", false, "fetch.max.wait.ms", 20));
  }

  private static List<ConsumerRecord<String, String>> read(
      KafkaConsumer<String, String> consumer, TopicPartition partition) {
    consumer.assign(List.of(partition));
    consumer.seekToBeginning(List.of(partition));
    return TestClients.readToEnd(consumer, partition);
  }

  @Override
  public void close() {
    admin.close();
  }
}
