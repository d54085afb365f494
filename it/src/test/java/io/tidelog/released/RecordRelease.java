package io.tidelog.released;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.Tidelog;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * Records a release. Run it in the directory {@code it} of the release's sources, with the
 * release's {@code cli/target/tidelog.jar} ahead of the test classes and their libraries on the
 * class path. A new release needs all parts of {@link #main} but {@code given-up}, whose state only
 * 0.2 produces.
 *
 * <p>The recorded clusters use the ports 10201 to 10203 and 10211 to 10213 of 127.0.0.1, because
 * their metadata holds those addresses.
 */
public final class RecordRelease implements Facts {
  /** Longer than the console's interval between two samples of the traffic. */
  private static final Duration SETTLE = Duration.ofSeconds(5);

  private final Release release;

  private RecordRelease(Release release) {
    this.release = release;
  }

  /** The arguments are the release's commit, and the parts to record. */
  public static void main(String[] args) throws Exception {
    RecordRelease recorder = new RecordRelease(new Release(args[0]));
    Files.createDirectories(recorder.release.file(""));
    for (String part : List.of(args).subList(1, args.length)) {
      Path data = Files.createTempDirectory("release").resolve("data");
      switch (part) {
        case "api" -> recorder.once("api.txt", PublicApi.offered());
        case "single" -> recorder.recordSingleNode(data);
        case "secured" -> recorder.recordSecuredNode(data);
        case "healing" -> RecordCluster.healing(recorder.release, recorder, data);
        case "given-up" -> RecordCluster.givenUp(recorder.release, data);
        case "features" -> RecordFeatures.record(recorder.release, recorder, data);
        case "losses" -> RecordLosses.record(recorder.release, recorder, data);
        case "registry" -> RecordRegistry.record(recorder.release, recorder, data);
        case "metadata" -> RecordSchemaMetadata.record(recorder.release, recorder, data);
        case "decisions" -> RecordLosses.recordLostCommit(recorder.release, recorder, data);
        case "copy" -> new CopiedNode(data).record(recorder.release, recorder);
        case "test-api" -> TestApiNode.record(recorder.release, recorder, data);
        case "container" -> recorder.once("container.txt", Names.ofImageAndChart());
        case "library" -> LibraryFiles.record(recorder.release, recorder, data);
        case "clone" -> new ClonedNode(data).record(recorder.release, recorder);
        case "lag" -> LaggingGroup.exercise(data, recorder);
        case "operations" -> recorder.once("operations.txt", Names.ofScriptsMBeansAndCauses());
        case "summaries" -> SummarizedNode.record(recorder.release, recorder, data);
        default -> throw new IllegalArgumentException("Unknown part: " + part);
      }
    }
  }

  @Override
  public void once(String file, Collection<String> lines) throws IOException {
    Files.write(release.file(file), lines);
  }

  /** Records the facts once they have stopped changing. */
  @Override
  public void soon(String file, Callable<Collection<String>> lines) throws IOException {
    once(file, settled(lines));
  }

  static <T> List<T> settled(Callable<? extends Collection<T>> lines) {
    AtomicReference<List<T>> last = new AtomicReference<>();
    Release.eventually()
        .pollInterval(Duration.ofSeconds(1))
        .during(SETTLE)
        .until(() -> {
          List<T> now = List.copyOf(lines.call());
          return now.equals(last.getAndSet(now));
        });
    return last.get();
  }

  private void recordSecuredNode(Path data) throws Exception {
    Cli.run("users", "add", "admin", "--data", data.toString(), "--password", "admin-secret");
    try (Node node = SecuredNode.start(data)) {
      node.run("topics create orders");
      node.run("topics create payroll");
      node.run("users add alice --password alice-secret");
      node.run("users add bob --password bob-secret --mechanism SCRAM-SHA-512 --iterations 8192");
      node.run("acls add --user alice --consumer --topic * --group billing");
      node.run("acls add --user alice --deny --operation all --prefix --topic pay");
      node.run("quotas set --user alice consumer_byte_rate=1048576");
      node.run("quotas set --user bob --client-id batch producer_byte_rate=4096");
      node.run("quotas set --default-ip connection_creation_rate=1000");
      node.run("tokens create --owner alice --renewer bob");
      try (var producer = producer(node.client(), Map.of())) {
        send(producer, "orders", 3);
        send(producer, "payroll", 3);
      }
      node.run("groups reset billing --topic orders --to 1 --execute");
      once("secured-served.txt", ClientView.data(node.client()));
      once("secured-security.txt", ClientView.security(node.client()));
    }
    release.compress(data, "secured.zip");
    try (Node node = SecuredNode.start(data)) {
      SecuredNode.exercise(node, data, this);
    }
  }

  private void recordSingleNode(Path data) throws Exception {
    once("flags.txt", Cli.flags());
    once("finding-kinds.txt", Stream.of(FindingKind.values()).map(FindingKind::code).toList());
    once("settings.txt", settings());
    once("names.txt", Names.all());
    try (Broker broker =
        Broker.start(
            Release.settings(data)
                .with("log.cleaner.backoff.ms", "50")
                .with("log.initial.task.delay.ms", "50"))) {
      fill(broker, data);
    }
    loseOneBatch(data);
    try (Broker broker = Broker.start(Release.settings(data))) {
      try (var producer = producer(Release.client(broker), Map.of())) {
        send(producer, "durable", 3);
      }
      once("served.txt", ClientView.data(Release.client(broker)));
      // What a kill -9 would leave: every write is in the page cache.
      release.compress(data, "killed.zip");
    }
    release.compress(data, "clean-shutdown.zip");
    once("output.txt", Cli.output(data));
  }

  /** The settings that take effect, each with the value that the broker describes. */
  private static SortedSet<String> settings() throws Exception {
    SortedSet<String> lines = new TreeSet<>();
    try (Broker broker =
        Broker.start(BrokerSettings.embedded(Files.createTempDirectory("release")))) {
      ClientView.brokerConfigs(Release.client(broker))
          .forEach((name, value) -> {
            if (BrokerSettings.defaults().with(name, value).withoutEffect().isEmpty()) {
              lines.add(name + "=" + value);
            }
          });
    }
    return lines;
  }

  private static void fill(Broker broker, Path data) throws Exception {
    try (Admin admin = Admin.create(Release.client(broker))) {
      admin
          .createTopics(
              List.of(
                  topic("codecs", 2, Map.of("index.interval.bytes", "64")),
                  topic(
                      "compacted",
                      1,
                      Map.of(
                          "cleanup.policy",
                          "compact",
                          "segment.ms",
                          "1",
                          "min.cleanable.dirty.ratio",
                          "0",
                          "delete.retention.ms",
                          "9000000000000")),
                  topic("deleted", 1, Map.of()),
                  topic(
                      "durable",
                      1,
                      Map.of("tidelog.durability", "fsync", "tidelog.retention.clock", "append")),
                  topic("repaired", 1, Map.of()),
                  topic("transactions", 1, Map.of()),
                  topic("trimmed", 1, Map.of("segment.ms", "1"))))
          .all()
          .get();
      for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
        try (var producer = producer(Release.client(broker), Map.of("compression.type", codec))) {
          send(producer, "codecs", 4);
        }
      }
      try (var producer = producer(Release.client(broker), Map.of())) {
        for (int i = 0; i < 5; i++) {
          for (String topic : List.of("compacted", "deleted", "durable", "repaired", "trimmed")) {
            send(producer, topic, 3);
          }
        }
        producer.send(new ProducerRecord<>("compacted", "key-1", null)).get();
      }
      admin.deleteTopics(List.of("deleted")).all().get();
      admin
          .deleteRecords(Map.of(new TopicPartition("trimmed", 0), RecordsToDelete.beforeOffset(7)))
          .all()
          .get();
    }
    transact(Release.client(broker), "codecs", "trimmed");
    await()
        .until(() ->
            Files.exists(data.resolve("cleaner-offset-checkpoint"))
                && Files.readString(data.resolve("cleaner-offset-checkpoint"))
                    .contains("compacted 0 15"));
  }

  /** Commits and aborts transactions, and commits an offset in each of two topics. */
  static void transact(Map<String, Object> client, String plain, String transactional) {
    Map<String, Object> member = new HashMap<>(client);
    member.put("group.id", "readers");
    try (var consumer = TestClients.consumer(member);
        var producer = producer(client, Map.of("transactional.id", "writer"))) {
      consumer.commitSync(Map.of(new TopicPartition(plain, 0), new OffsetAndMetadata(5, "plain")));
      ConsumerGroupMetadata group = consumer.groupMetadata();
      producer.initTransactions();
      for (int i = 0; i < 3; i++) {
        producer.beginTransaction();
        send(producer, "transactions", 2);
        producer.sendOffsetsToTransaction(
            Map.of(
                new TopicPartition(transactional, 0),
                new OffsetAndMetadata(8 + i, "in-transaction")),
            group);
        if (i == 1) {
          producer.abortTransaction();
        } else {
          producer.commitTransaction();
        }
      }
    }
  }

  /** Leaves the side files of a repair that gave offsets up. */
  static void loseOneBatch(Path data) throws IOException {
    Path segment = data.resolve("repaired-0/00000000000000000000.log");
    byte[] bytes = Files.readAllBytes(segment);
    bytes[bytes.length / 2] ^= 1;
    Files.write(segment, bytes);
    Tidelog.run(
        Streams.ofProcess(Streams.ErrorOutput.REDIRECTED),
        null,
        "repair",
        "--apply",
        data.toString());
  }

  private static NewTopic topic(String name, int partitions, Map<String, String> configs) {
    return new NewTopic(name, partitions, (short) 1).configs(configs);
  }

  static KafkaProducer<String, String> producer(
      Map<String, Object> client, Map<String, String> more) {
    Map<String, Object> configs = new HashMap<>(client);
    configs.put("linger.ms", "1000");
    configs.putAll(more);
    return TestClients.producer(configs);
  }

  /** Sends one batch to partition 0, and returns its base offset. */
  static long send(KafkaProducer<String, String> producer, String topic, int records) {
    List<Future<RecordMetadata>> sent = new ArrayList<>();
    for (int i = 0; i < records; i++) {
      var record = new ProducerRecord<>(topic, 0, "key-" + i, topic + "-" + i);
      record.headers().add("header", Integer.toString(i).getBytes(UTF_8));
      sent.add(producer.send(record));
    }
    producer.flush();
    try {
      return sent.get(0).get().offset();
    } catch (InterruptedException | ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }
}
