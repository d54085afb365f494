package io.tidelog.tiered;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.disk.NioDisk;
import io.tidelog.healing.Healer;
import io.tidelog.health.FeatureReport;
import io.tidelog.health.NodeReport;
import io.tidelog.health.Reporter;
import io.tidelog.health.Reporting;
import io.tidelog.metrics.RemoteProbe;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Partition;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.storage.store.Compactor;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.storage.view.LogView;
import io.tidelog.testkit.TestDurability;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.slf4j.LoggerFactory;

/** A single node that tiers to a directory, with Kafka's clients. Its topics have one partition. */
final class TieredNode implements AutoCloseable {
  /** The timestamp of the record at offset 0; each later one is a millisecond newer. */
  final long firstMs = System.currentTimeMillis() - 60_000;

  final Path data;
  final Path bucket;
  Admin admin;

  BrokerSettings settings;
  private final InstantSource clock;
  private Broker broker;

  TieredNode(Path directory) throws Exception {
    this(directory, Map.of());
  }

  TieredNode(Path directory, Map<String, String> more) throws Exception {
    this(directory, null, InstantSource.system(), more);
  }

  TieredNode(Path directory, Class<?> plugin, InstantSource clock) throws Exception {
    this(directory, plugin, clock, Map.of());
  }

  /**
   * @param plugin gets the location; null for the built-in store
   */
  private TieredNode(Path directory, Class<?> plugin, InstantSource clock, Map<String, String> more)
      throws Exception {
    this.clock = clock;
    data = directory.resolve("data");
    bucket = Files.createDirectories(directory.resolve("bucket"));
    BrokerSettings embedded = BrokerSettings.embedded(data);
    String location = bucket.toUri().toString();
    BrokerSettings tiered =
        plugin == null
            ? embedded.with("tidelog.remote.location", location)
            : embedded
                .with("remote.log.storage.manager.class.name", plugin.getName())
                .with("remote.log.storage.system.enable", "true")
                .with("rsm.config.location", location)
                .with("remote.fetch.max.wait.ms", "50");
    settings =
        tiered
            .with("tidelog.remote.delete.delay.ms", "0")
            .with("rlmm.config.remote.log.metadata.topic.num.partitions", "2");
    more.forEach((name, value) -> settings = settings.with(name, value));
    start();
  }

  void start() throws Exception {
    broker =
        Broker.start(
            BrokerSettings.of(TestDurability.applyTo(settings.explicit())),
            new Surroundings(
                new NioDisk(),
                clock,
                new SplittableRandom(),
                ThreadScheduler.start(3, LoggerFactory.getLogger(TieredNode.class)::error),
                BrokerHooks.loggedEvents()));
    admin = Admin.create(client(Map.of()));
  }

  static void copy(Path from, Path to) throws Exception {
    assertThat(new ProcessBuilder("cp", "-R", from.toString(), to.toString()).start().waitFor())
        .isZero();
  }

  PartitionLog log(String topic) {
    return broker.internals().node().cache().find(topic).orElseThrow().partitions().get(0).log();
  }

  void restart() throws Exception {
    close();
    start();
  }

  private Map<String, Object> client(Map<String, Object> more) {
    Map<String, Object> configs = new HashMap<>(more);
    configs.put("bootstrap.servers", "127.0.0.1:" + broker.port());
    configs.put("retry.backoff.ms", "10");
    return configs;
  }

  /** Each segment has a few records, and leaves the disk as soon as it is uploaded. */
  void create(String topic, String... more) throws Exception {
    Map<String, String> configs = new HashMap<>();
    configs.putAll(
        Map.of(
            "remote.storage.enable",
            "true",
            "internal.segment.bytes",
            "1024",
            "retention.ms",
            "-1",
            "local.retention.ms",
            "1"));
    for (int i = 0; i < more.length; i += 2) {
      configs.put(more[i], more[i + 1]);
    }
    admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(configs))).all().get();
  }

  void alter(ConfigResource.Type type, String name, String... pairs) throws Exception {
    List<AlterConfigOp> changes = new ArrayList<>();
    for (int i = 0; i < pairs.length; i += 2) {
      changes.add(
          new AlterConfigOp(new ConfigEntry(pairs[i], pairs[i + 1]), AlterConfigOp.OpType.SET));
    }
    admin.incrementalAlterConfigs(Map.of(new ConfigResource(type, name), changes)).all().get();
  }

  KafkaProducer<String, String> producer(Map<String, Object> more) {
    Map<String, Object> configs = client(more);
    configs.put("linger.ms", "0");
    return TestClients.producer(configs);
  }

  static String value(long number) {
    return number + "-" + "x".repeat(200);
  }

  /** Writes one batch for each number, and returns the last offset. */
  long write(String topic, int from, int to) throws Exception {
    long offset = -1;
    try (KafkaProducer<String, String> producer = producer(Map.of())) {
      for (int i = from; i < to; i++) {
        offset =
            producer
                .send(new ProducerRecord<>(topic, 0, firstMs + i, null, value(i)))
                .get()
                .offset();
      }
    }
    return offset;
  }

  KafkaConsumer<String, String> consumer(String topic, long offset) {
    KafkaConsumer<String, String> consumer =
        TestClients.consumer(
            client(
                Map.of(
                    "isolation.level",
                    "read_committed",
                    "auto.offset.reset",
                    "none",
                    "fetch.max.wait.ms",
                    "10")));
    consumer.assign(List.of(new TopicPartition(topic, 0)));
    consumer.seek(new TopicPartition(topic, 0), offset);
    return consumer;
  }

  /** The numbers of the committed records from an offset to the end. */
  List<Integer> read(String topic, long offset) {
    List<Integer> numbers = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer = consumer(topic, offset)) {
      TopicPartition partition = new TopicPartition(topic, 0);
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      while (consumer.position(partition) < end) {
        for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(20))) {
          numbers.add(Integer.valueOf(record.value().substring(0, record.value().indexOf('-'))));
        }
      }
    }
    return numbers;
  }

  /** The values of a compacted topic. */
  Map<String, String> table(String topic) {
    Map<String, String> values = new HashMap<>();
    try (KafkaConsumer<String, String> consumer = consumer(topic, 0)) {
      TopicPartition partition = new TopicPartition(topic, 0);
      TestClients.readToEnd(consumer, partition)
          .forEach(one -> values.compute(one.key(), (key, old) -> one.value()));
    }
    return values;
  }

  long list(String topic, OffsetSpec spec) throws Exception {
    TopicPartition partition = new TopicPartition(topic, 0);
    return admin.listOffsets(Map.of(partition, spec)).partitionResult(partition).get().offset();
  }

  Compactor compactor() {
    return broker.internals().node().store().compactor();
  }

  Partition partition(String topic) {
    return broker.internals().node().cache().find(topic).orElseThrow().partitions().get(0);
  }

  List<FeatureReport.Problem> findings() {
    return ((Reporting) probe()).report().problems();
  }

  LogView offsets(String topic) {
    return partition(topic).offsets();
  }

  <T> T feature(Class<T> type) {
    return broker.internals().node().features().find(type).orElseThrow();
  }

  /** What health says about the offsets of this node's logs. */
  List<String> losses() {
    NodeReport report =
        new Reporter(
                broker.internals().node(),
                broker.internals().transactions(),
                broker.internals().around())
            .report(List.of());
    return Stream.concat(
            report.damage().stream().map(one -> one.state() + " " + one.what()),
            report.features().problems().stream()
                .filter(one -> one.kind().toString().startsWith("OFFSETS"))
                .map(FeatureReport.Problem::detail))
        .toList();
  }

  List<OffsetRange> giveUp(String topic) {
    CombinedNode node = broker.internals().node();
    return Healer.toGiveUp(node.cache()).stream()
        .filter(one -> one.partition().topic().equals(topic))
        .flatMap(one ->
            one.ranges().stream()
                .flatMap(range -> node.healer().giveUp(one.partition(), range).join().stream()))
        .toList();
  }

  RemoteProbe probe() {
    return broker.internals().node().features().find(RemoteProbe.class).orElseThrow();
  }

  /** Runs rounds until the condition holds. */
  void until(Callable<Boolean> condition) {
    await()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(5))
        .pollInSameThread()
        .until(() -> {
          probe().runNow().get();
          return condition.call();
        });
  }

  void tierAll(String topic) {
    until(() -> offsets(topic).localStart() == offsets(topic).end());
  }

  /** A topic's objects with this suffix, by offset. */
  List<Path> objects(String topic, String suffix) throws IOException {
    try (Stream<Path> files = Files.walk(bucket)) {
      return files
          .filter(file ->
              bucket.relativize(file).toString().startsWith(topic + "-")
                  && file.toString().endsWith(suffix))
          .filter(Files::isRegularFile)
          .sorted()
          .toList();
    }
  }

  @Override
  public void close() throws IOException {
    stop();
  }

  void stop() throws IOException {
    admin.close(Duration.ZERO);
    broker.close();
  }
}
