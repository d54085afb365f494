package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.testkit.S3Server;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** A tiered topic with one partition and tiny segments, and what was committed to it. */
public final class TieredTopic {
  public static final Map<String, String> CONFIGS =
      Map.of(
          "remote.storage.enable", "true",
          "internal.segment.bytes", "2048",
          "local.retention.bytes", "2048",
          "file.delete.delay.ms", "0",
          "retention.ms", "-1");

  private static final Duration LIMIT = Duration.ofSeconds(120);
  private static final String PADDING = "x".repeat(700);

  private final TopicPartition partition;
  private final List<String> committed = new ArrayList<>();

  /** Later than the markers, which have the time of the broker. */
  private final long firstMs = System.currentTimeMillis() + Duration.ofMinutes(30).toMillis();

  private final List<Long> offsets = new ArrayList<>();

  public TieredTopic(String name) {
    partition = new TopicPartition(name, 0);
  }

  /** The settings of either broker for the plugin of Kafka's own tests. */
  public static Map<String, String> withKafkasPlugin(Path directory) {
    return withPlugin(
        "org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
        Map.of("rsm.config.dir", directory.toString()));
  }

  /** The settings of either broker for Tidelog's plugin. */
  public static Map<String, String> withOurPlugin(S3Server s3) {
    return withPlugin(
        "io.tidelog.tiered.layout.TidelogRemoteStorageManager",
        s3.settings("rsm.config.", "shared"));
  }

  /** Tidelog's settings for the same objects, without a plugin. */
  public static Map<String, String> withLocation(S3Server s3) {
    return quick(s3.settings("tidelog.remote.", "shared"));
  }

  private static Map<String, String> withPlugin(String className, Map<String, String> own) {
    Map<String, String> settings = quick(own);
    settings.put("remote.log.storage.system.enable", "true");
    settings.put("remote.log.storage.manager.class.name", className);
    settings.put("remote.log.metadata.manager.listener.name", "PLAINTEXT");
    return settings;
  }

  private static Map<String, String> quick(Map<String, String> store) {
    Map<String, String> settings = new HashMap<>(store);
    settings.put("rlmm.config.remote.log.metadata.topic.num.partitions", "3");
    settings.put("rlmm.config.remote.log.metadata.topic.replication.factor", "1");
    settings.put("rlmm.config.remote.log.metadata.topic.min.isr", "1");
    settings.put("remote.log.manager.task.interval.ms", "300");
    settings.put("log.retention.check.interval.ms", "300");
    settings.put("log.initial.task.delay.ms", "100");
    return settings;
  }

  /**
   * Writes an aborted and a committed transaction, each over several segments, and waits until both
   * are only in the remote store.
   */
  public void writeAndTier(String bootstrap, String label) throws Exception {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", bootstrap, "transactional.id", partition.topic());
    long last;
    try (KafkaProducer<String, String> producer = TestClients.producer(settings)) {
      producer.initTransactions();
      producer.beginTransaction();
      for (int i = 0; i < 5; i++) {
        producer.send(record("aborted")).get();
      }
      producer.abortTransaction();
      commit(producer, label);
      last = offsets.get(offsets.size() - 1);
      commit(producer, label + "-tail");
    }
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
      await()
          .atMost(LIMIT)
          .pollInSameThread()
          .ignoreExceptions()
          .untilAsserted(
              () -> assertThat(offset(admin, OffsetSpec.earliestLocal())).isGreaterThan(last));
    }
  }

  private void commit(KafkaProducer<String, String> producer, String label) throws Exception {
    producer.beginTransaction();
    for (int i = 0; i < 7; i++) {
      offsets.add(producer.send(record(label + "-" + i)).get().offset());
      committed.add(label + "-" + i);
    }
    producer.commitTransaction();
  }

  /** The n-th committed record has the timestamp of the first plus n + 1. */
  private ProducerRecord<String, String> record(String key) {
    long timestampMs = firstMs + (key.equals("aborted") ? 0 : committed.size() + 1);
    return new ProducerRecord<>(partition.topic(), 0, timestampMs, key, PADDING);
  }

  private long offset(Admin admin, OffsetSpec spec) throws Exception {
    return admin.listOffsets(Map.of(partition, spec)).partitionResult(partition).get().offset();
  }

  /** The log starts at 0 although that is not local, and serves exactly the committed records. */
  public void assertServed(String bootstrap) throws Exception {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            bootstrap,
            "isolation.level",
            "read_committed",
            "auto.offset.reset",
            "none",
            "fetch.max.wait.ms",
            100);
    List<String> keys = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer = TestClients.consumer(settings)) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      long deadline = System.nanoTime() + LIMIT.toNanos();
      while (!keys.contains(committed.get(committed.size() - 1)) && System.nanoTime() < deadline) {
        consumer.poll(Duration.ofMillis(100)).forEach(record -> keys.add(record.key()));
      }
    }
    assertThat(keys).isEqualTo(committed);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
      assertThat(offset(admin, OffsetSpec.earliest())).isZero();
      assertThat(offset(admin, OffsetSpec.earliestLocal())).isGreaterThan(offsets.get(3));
      assertThat(offset(admin, OffsetSpec.forTimestamp(firstMs + 4))).isEqualTo(offsets.get(3));
    }
  }
}
