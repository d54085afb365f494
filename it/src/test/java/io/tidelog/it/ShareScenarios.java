package io.tidelog.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.REJECT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RELEASE;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RENEW;
import static org.awaitility.Awaitility.await;

import io.tidelog.testkit.kafka.TestClients;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;

/** One scenario with the Java client on one broker. Its name is also its group and its topic. */
final class ShareScenarios implements AutoCloseable {
  /** Each notes what its clients see. */
  static final Map<String, Script> ALL =
      new TreeMap<>(
          Map.of(
              "implicit", ShareScenarios::implicit,
              "explicit", ShareScenarios::explicit,
              "shrinking", ShareScenarios::shrinking,
              "record-limit", ShareScenarios::recordLimit,
              "expiry", ShareScenarios::expiry,
              "close", ShareScenarios::closeAndReset,
              "committed", ShareScenarios::readCommitted,
              "log-start", ShareScenarios::logStart,
              "by-duration", ShareScenarios::byDuration,
              "dead-letters", ShareScenarios::deadLetters));

  private static final Duration PATIENCE = Duration.ofSeconds(90);

  interface Script {
    void run(ShareScenarios on) throws Exception;
  }

  private final String bootstrap;
  private final String name;
  private final TopicPartition partition;
  private final Admin admin;
  private final List<String> seen = new ArrayList<>();

  private ShareScenarios(String bootstrap, String name) {
    this.bootstrap = bootstrap;
    this.name = name;
    this.partition = new TopicPartition(name, 0);
    this.admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
  }

  static List<String> run(String bootstrap, String name, Script script) throws Exception {
    try (ShareScenarios scenario = new ShareScenarios(bootstrap, name)) {
      scenario.create(name, Map.of());
      scenario.configure("share.auto.offset.reset", "earliest");
      script.run(scenario);
      return scenario.seen;
    }
  }

  /** Leaves a group that has accepted offset 0, and has yet to see offsets 1 to 4. */
  void prepare() throws Exception {
    produce(1);
    try (var consumer = consumer()) {
      round(consumer, record -> ACCEPT);
    }
    produce(4);
  }

  private void implicit() throws Exception {
    produce(30, 30, 30);
    try (var consumer =
        consumer("share.acknowledgement.mode", "implicit", "max.poll.records", "10")) {
      for (int i = 0; i < 3; i++) {
        note(poll(consumer));
        commit(consumer);
        noteOffsets();
      }
    }
  }

  private void explicit() throws Exception {
    produce(9);
    try (var consumer = consumer()) {
      round(consumer, record -> List.of(ACCEPT, RELEASE, REJECT).get((int) record.offset() % 3));
      noteOffsets();
      round(consumer, record -> ACCEPT);
      noteOffsets();
    }
  }

  private void shrinking() throws Exception {
    produce(8);
    try (var consumer = consumer()) {
      for (int deliveries = 0; deliveries < 8 * 5; ) {
        deliveries += round(consumer, record -> RELEASE);
      }
      produce(1);
      round(consumer, record -> ACCEPT);
      noteOffsets();
    }
  }

  private void recordLimit() throws Exception {
    produce(10, 10);
    try (var consumer = consumer("share.acquire.mode", "record_limit", "max.poll.records", "4")) {
      for (int deliveries = 0; deliveries < 20; ) {
        deliveries += round(consumer, record -> ACCEPT);
      }
      noteOffsets();
    }
  }

  private void expiry() throws Exception {
    configure("share.record.lock.duration.ms", "6000");
    produce(3);
    try (var slow = consumer();
        var other = consumer()) {
      List<ConsumerRecord<String, String>> held = poll(slow);
      seen.add("lock " + slow.acquisitionLockTimeoutMs());
      note(held);
      round(other, record -> ACCEPT);
      held.forEach(record -> slow.acknowledge(record, ACCEPT));
      commit(slow);
      produce(2);
      round(other, record -> RENEW);
      round(other, record -> ACCEPT);
      noteOffsets();
    }
  }

  private void closeAndReset() throws Exception {
    produce(4);
    try (var consumer = consumer()) {
      List<ConsumerRecord<String, String>> held = poll(consumer);
      consumer.acknowledge(held.get(0), ACCEPT);
    }
    try (var consumer = consumer()) {
      round(consumer, record -> ACCEPT);
    }
    until(() -> admin.alterShareGroupOffsets(name, Map.of(partition, 2L)).all().get() == null);
    noteOffsets();
    try (var consumer = consumer()) {
      round(consumer, record -> ACCEPT);
    }
  }

  private void readCommitted() throws Exception {
    configure("share.isolation.level", "read_committed");
    try (var producer = producer("transactional.id", name)) {
      producer.initTransactions();
      for (boolean commits : new boolean[] {true, false, false, true}) {
        producer.beginTransaction();
        send(producer, 3, null);
        if (commits) {
          producer.commitTransaction();
        } else {
          producer.abortTransaction();
        }
      }
    }
    try (var consumer = consumer()) {
      List<ConsumerRecord<String, String>> all = new ArrayList<>();
      while (all.size() < 6) {
        List<ConsumerRecord<String, String>> polled = poll(consumer);
        polled.forEach(consumer::acknowledge);
        all.addAll(polled);
      }
      note(all);
    }
  }

  private void logStart() throws Exception {
    produce(5, 5, 5);
    admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(2))).all().get();
    try (var consumer = consumer("max.poll.records", "1")) {
      round(consumer, record -> ACCEPT);
      admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(12))).all().get();
      round(consumer, record -> ACCEPT);
      noteOffsets();
    }
  }

  private void byDuration() throws Exception {
    configure("share.auto.offset.reset", "by_duration:PT1H");
    try (var producer = producer()) {
      send(producer, 3, System.currentTimeMillis() - Duration.ofHours(2).toMillis());
      send(producer, 3, null);
    }
    try (var consumer = consumer()) {
      round(consumer, record -> ACCEPT);
    }
  }

  private void deadLetters() throws Exception {
    String letters = "dlq." + name;
    create(letters, Map.of("errors.deadletterqueue.group.enable", "true"));
    configure("errors.deadletterqueue.topic.name", letters);
    configure("errors.deadletterqueue.copy.record.enable", "true");
    configure("share.delivery.count.limit", "2");
    produce(3);
    try (var consumer = consumer();
        var reader = TestClients.consumer(settings("auto.offset.reset", "earliest"))) {
      round(consumer, record -> List.of(ACCEPT, REJECT, RELEASE).get((int) record.offset()));
      round(consumer, record -> RELEASE);
      reader.assign(List.of(new TopicPartition(letters, 0)));
      List<String> read = new ArrayList<>();
      until(() -> {
        for (ConsumerRecord<String, String> letter : reader.poll(Duration.ofMillis(200))) {
          List<String> headers =
              Arrays.stream(letter.headers().toArray())
                  .map(header -> header.key() + "=" + new String(header.value(), UTF_8))
                  .toList();
          read.add(letter.key() + " " + letter.value() + " " + headers);
        }
        return read.size() >= 2;
      });
      read.stream().sorted().forEach(seen::add);
    }
  }

  // ---- Steps

  /** Polls, acknowledges and commits. Returns the number of records. */
  private int round(
      KafkaShareConsumer<String, String> consumer,
      Function<ConsumerRecord<String, String>, AcknowledgeType> verdict) {
    List<ConsumerRecord<String, String>> records = poll(consumer);
    note(records);
    records.forEach(record -> consumer.acknowledge(record, verdict.apply(record)));
    commit(consumer);
    return records.size();
  }

  private static List<ConsumerRecord<String, String>> poll(
      KafkaShareConsumer<String, String> consumer) {
    List<ConsumerRecord<String, String>> records = new ArrayList<>();
    consumer.poll(PATIENCE).forEach(records::add);
    if (records.isEmpty()) {
      throw new AssertionError("No records came");
    }
    return records;
  }

  private void commit(KafkaShareConsumer<String, String> consumer) {
    consumer
        .commitSync(PATIENCE)
        .values()
        .forEach(error -> error.ifPresent(cause -> seen.add(cause.getClass().getSimpleName())));
  }

  private void note(List<ConsumerRecord<String, String>> records) {
    seen.add(
        records.stream()
            .map(each -> each.offset() + each.value() + "#" + each.deliveryCount().orElseThrow())
            .toList()
            .toString());
  }

  private void noteOffsets() throws Exception {
    var stored =
        admin
            .listShareGroupOffsets(Map.of(name, new ListShareGroupOffsetsSpec()))
            .partitionsToOffsetInfo(name)
            .get()
            .get(partition);
    seen.add("start " + stored.startOffset() + ", lag " + stored.lag());
  }

  private void create(String topic, Map<String, String> configs) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(configs))).all().get();
    until(() -> !admin.describeTopics(List.of(topic)).allTopicNames().get().isEmpty());
  }

  /** Kafka applies a config some time after it has responded. */
  private void configure(String key, String value) throws Exception {
    ConfigResource group = new ConfigResource(ConfigResource.Type.GROUP, name);
    AlterConfigOp change = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
    admin.incrementalAlterConfigs(Map.of(group, List.of(change))).all().get();
    until(() ->
        value.equals(
            admin.describeConfigs(List.of(group)).all().get().get(group).get(key).value()));
  }

  private static void until(Callable<Boolean> condition) {
    await().pollInSameThread().ignoreExceptions().atMost(PATIENCE).until(condition);
  }

  private void produce(int... batches) {
    try (var producer = producer()) {
      Arrays.stream(batches).forEach(count -> send(producer, count, null));
    }
  }

  private void send(KafkaProducer<String, String> producer, int count, Long timestampMs) {
    for (int i = 0; i < count; i++) {
      var unused = producer.send(new ProducerRecord<>(name, 0, timestampMs, "k" + i, "v" + i));
    }
    producer.flush();
  }

  private KafkaProducer<String, String> producer(String... more) {
    Map<String, Object> settings = settings(more);
    settings.put("linger.ms", "60000");
    return TestClients.producer(settings);
  }

  private KafkaShareConsumer<String, String> consumer(String... more) {
    Map<String, Object> settings = settings(more);
    settings.put("group.id", name);
    settings.putIfAbsent("share.acknowledgement.mode", "explicit");
    var consumer =
        new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(name));
    return consumer;
  }

  private Map<String, Object> settings(String... namesAndValues) {
    Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", bootstrap));
    for (int i = 0; i < namesAndValues.length; i += 2) {
      settings.put(namesAndValues[i], namesAndValues[i + 1]);
    }
    return settings;
  }

  @Override
  public void close() {
    admin.close();
  }
}
