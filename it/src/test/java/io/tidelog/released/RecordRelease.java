package io.tidelog.released;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.checkpoint.TopicId;
import io.tidelog.cli.Tidelog;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.disk.Disk;
import io.tidelog.record.RecordBatch;
import io.tidelog.verify.FindingKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Records a release. Run it in the directory {@code it}, with the release's {@code
 * cli/target/tidelog.jar} ahead of the test classes and their libraries on the class path.
 */
public final class RecordRelease {
  private RecordRelease() {}

  public static void main(String[] args) throws Exception {
    Files.write(Release.FILES.resolve("api.txt"), api());
    Files.write(Release.FILES.resolve("flags.txt"), Cli.flags());
    Files.write(
        Release.FILES.resolve("finding-kinds.txt"),
        Stream.of(FindingKind.values()).map(FindingKind::code).toList());
    Files.write(Release.FILES.resolve("settings.txt"), settings());

    Path data = Files.createTempDirectory("release").resolve("data");
    try (Broker broker =
        Broker.start(
            Release.settings(data)
                .with("log.cleaner.backoff.ms", "50")
                .with("log.initial.task.delay.ms", "50"))) {
      fill(broker, data);
    }
    loseOneBatch(data);
    try (Broker broker = Broker.start(Release.settings(data))) {
      try (var producer = producer(broker, Map.of())) {
        send(producer, "durable", 3);
      }
      Files.write(Release.FILES.resolve("served.txt"), Release.served(broker));
      // What a kill -9 would leave: every write is in the page cache.
      compress(data, "killed.zip");
    }
    compress(data, "clean-shutdown.zip");
    Files.write(Release.FILES.resolve("output.txt"), Cli.output(data));
  }

  private static SortedSet<String> api() throws Exception {
    SortedSet<String> lines = new TreeSet<>();
    for (Class<?> inJar : List.of(Disk.class, RecordBatch.class, TopicId.class, Broker.class)) {
      String prefix = inJar == Broker.class ? "io/tidelog/broker/" : "io/tidelog/";
      Path jar = Path.of(inJar.getProtectionDomain().getCodeSource().getLocation().toURI());
      try (JarFile file = new JarFile(jar.toFile())) {
        file.stream()
            .map(ZipEntry::getName)
            .filter(name -> name.startsWith(prefix) && name.endsWith(".class"))
            .forEach(
                name -> lines.addAll(PublicApi.of(name.replace(".class", "").replace('/', '.'))));
      }
    }
    return lines;
  }

  /** The settings that take effect, each with the value that the broker describes. */
  private static SortedSet<String> settings() throws Exception {
    SortedSet<String> lines = new TreeSet<>();
    try (Broker broker =
        Broker.start(BrokerSettings.embedded(Files.createTempDirectory("release")))) {
      Release.brokerConfigs(broker)
          .forEach(
              (name, value) -> {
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
        try (var producer = producer(broker, Map.of("compression.type", codec))) {
          send(producer, "codecs", 4);
        }
      }
      try (var producer = producer(broker, Map.of())) {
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
    TopicPartition codecs = new TopicPartition("codecs", 0);
    Map<String, Object> member = Release.client(broker);
    member.put("group.id", "readers");
    try (var consumer =
            new KafkaConsumer<>(member, new StringDeserializer(), new StringDeserializer());
        var producer = producer(broker, Map.of("transactional.id", "writer"))) {
      consumer.commitSync(Map.of(codecs, new OffsetAndMetadata(5, "plain")));
      ConsumerGroupMetadata group = consumer.groupMetadata();
      producer.initTransactions();
      for (int i = 0; i < 3; i++) {
        producer.beginTransaction();
        send(producer, "transactions", 2);
        producer.sendOffsetsToTransaction(
            Map.of(
                new TopicPartition("trimmed", 0), new OffsetAndMetadata(8 + i, "in-transaction")),
            group);
        if (i == 1) {
          producer.abortTransaction();
        } else {
          producer.commitTransaction();
        }
      }
    }
    await()
        .until(
            () ->
                Files.exists(data.resolve("cleaner-offset-checkpoint"))
                    && Files.readString(data.resolve("cleaner-offset-checkpoint"))
                        .contains("compacted 0 15"));
  }

  /** Leaves the side files of a repair that gave offsets up. */
  private static void loseOneBatch(Path data) throws IOException {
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

  private static KafkaProducer<String, String> producer(Broker broker, Map<String, String> more) {
    Map<String, Object> configs = Release.client(broker);
    configs.put("linger.ms", "1000");
    configs.putAll(more);
    return new KafkaProducer<>(configs, new StringSerializer(), new StringSerializer());
  }

  /** Sends one batch to partition 0. */
  private static void send(KafkaProducer<String, String> producer, String topic, int records) {
    for (int i = 0; i < records; i++) {
      var record = new ProducerRecord<>(topic, 0, "key-" + i, topic + "-" + i);
      record.headers().add("header", Integer.toString(i).getBytes(UTF_8));
      producer.send(record);
    }
    producer.flush();
  }

  private static void compress(Path data, String name) throws IOException {
    try (ZipOutputStream zip =
            new ZipOutputStream(Files.newOutputStream(Release.FILES.resolve(name)));
        Stream<Path> files = Files.walk(data)) {
      for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
        zip.putNextEntry(new ZipEntry(data.relativize(file).toString()));
        Files.copy(file, zip);
      }
    }
  }
}
