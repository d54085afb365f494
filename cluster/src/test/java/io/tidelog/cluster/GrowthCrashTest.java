package io.tidelog.cluster;

import static io.tidelog.cluster.Clients.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.ClusterGrowth;
import io.tidelog.disk.NioDisk;
import io.tidelog.record.RecordBatch;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.Sample;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Cuts the power at every disk call of {@code tidelog cluster grow}. The Raft client writes the
 * metadata log without the simulated disk, so that log is cut before and inside each new batch. A
 * short run checks one of the resulting directories.
 */
class GrowthCrashTest {
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);
  private static final List<String> VALUES = List.of("a", "b", "c");
  private static final Map<TopicPartition, OffsetAndMetadata> COMMITTED =
      Map.of(PARTITION, new OffsetAndMetadata(2));
  private static final String SEGMENT = SplitDisk.METADATA + "/00000000000000000000.log";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path root;

  private final String address = "127.0.0.1:" + Ports.free();
  private final String controller = "127.0.0.1:" + Ports.free();
  private final List<Path> images = new ArrayList<>();
  private final Set<Map<Path, ByteBuffer>> seen = new HashSet<>();
  private SplitDisk disk;
  private int saved;
  private long changes = -1;
  private int metadataBytes;

  GrowthCrashTest() throws IOException {}

  @Test
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void after_a_power_cut_the_node_starts_alone_or_grows_again_and_has_lost_nothing()
      throws Exception {
    Path data = root.resolve("data");
    fill(data);
    metadataBytes = (int) Files.size(data.resolve(SEGMENT));
    disk = new SplitDisk(data);
    disk.sim().failWhen(call -> saveImages(data));
    new ClusterGrowth(disk, single(data), controller).run(disk.surroundings());
    saveImages(data);
    assertThat(images).hasSizeGreaterThan(20);

    List<String> failures = new ArrayList<>();
    for (int index : Sample.oneOf(IntStream.range(0, images.size()).boxed().toList())) {
      Path image = images.get(index);
      try {
        Path alone = copy(image, root.resolve("alone-" + index));
        assertServesAll(single(alone));
        growAndCheck(image);
        if (index % 4 == 0) {
          growAndCheck(alone);
        }
      } catch (Exception | AssertionError e) {
        failures.add(image + ": " + e);
      }
    }
    assertThat(failures).isEmpty();
    System.out.println(images.size() + " different directories after a power cut");
  }

  private BrokerSettings single(Path data) {
    return BrokerSettings.of(
        Map.of(
            "log.dirs",
            data.toString(),
            "listeners",
            "PLAINTEXT://" + address,
            "offsets.topic.num.partitions",
            "1",
            "controller.quorum.election.timeout.ms",
            "100"));
  }

  private void fill(Path data) throws Exception {
    Broker broker = Broker.start(single(data));
    try (broker;
        Admin admin = Admin.create(Map.of("bootstrap.servers", address));
        KafkaProducer<String, String> producer = Clients.producer(address, Map.of())) {
      admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();
      for (String value : VALUES) {
        producer.send(new ProducerRecord<>("t", value)).get();
      }
      eventually().untilAsserted(() -> admin.alterConsumerGroupOffsets("g", COMMITTED).all().get());
    }
  }

  /** Runs before each call of the simulated disk, under its lock. No call fails. */
  private boolean saveImages(Path data) {
    try {
      ByteBuffer log = ByteBuffer.wrap(Files.readAllBytes(data.resolve(SEGMENT)));
      while (log.limit() - metadataBytes >= RecordBatch.HEADER_BYTES
          && RecordBatch.at(log, metadataBytes).isComplete()) {
        int size = RecordBatch.at(log, metadataBytes).sizeBytes();
        saveImage(SplitDisk.LOSES_ALL, metadataBytes);
        saveImage(SplitDisk.LOSES_ALL, metadataBytes + size / 2);
        metadataBytes += size;
      }
      if (changes != disk.sim().changes()) {
        changes = disk.sim().changes();
        saveImage(SplitDisk.LOSES_ALL, metadataBytes);
        saveImage(changes, metadataBytes);
      }
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void saveImage(long seed, int logBytes) throws IOException {
    Path image = root.resolve("image-" + saved++);
    disk.saveCrashImage(seed, image);
    try (RandomAccessFile log = new RandomAccessFile(image.resolve(SEGMENT).toFile(), "rw")) {
      log.setLength(logBytes);
    }
    Map<Path, ByteBuffer> contents = new HashMap<>();
    for (Path file : files(image)) {
      if (Files.isRegularFile(file) && !file.toString().endsWith("index")) {
        contents.put(image.relativize(file), ByteBuffer.wrap(Files.readAllBytes(file)));
      }
    }
    if (seen.add(contents)) {
      images.add(image);
    }
  }

  private static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      return all.toList();
    }
  }

  private static Path copy(Path directory, Path target) throws IOException {
    for (Path file : files(directory)) {
      Files.copy(file, target.resolve(directory.relativize(file)));
    }
    return target;
  }

  private void growAndCheck(Path data) throws Exception {
    ClusterGrowth growth = new ClusterGrowth(new NioDisk(), single(data), controller);
    growth.run();
    Map<String, String> settings = new HashMap<>(single(data).explicit());
    settings.putAll(growth.settings());
    assertServesAll(BrokerSettings.of(settings));
  }

  private void assertServesAll(BrokerSettings settings) throws Exception {
    try (Broker broker = Broker.start(settings);
        Admin admin = Admin.create(Map.of("bootstrap.servers", address, "retry.backoff.ms", 10))) {
      assertThat(Clients.values(address, PARTITION)).isEqualTo(VALUES);
      assertThat(admin.listConsumerGroupOffsets("g").partitionsToOffsetAndMetadata().get())
          .isEqualTo(COMMITTED);
      broker
          .internals()
          .node()
          .cluster()
          .ifPresent(control -> assertThat(control.kraftVersion()).isEqualTo((short) 1));
    }
  }
}
