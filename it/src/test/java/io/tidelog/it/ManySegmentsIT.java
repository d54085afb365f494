package io.tidelog.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.Sample;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;

/**
 * Far more partitions and segments than the broker may open files, with a heap of 256 MiB. The long
 * run has 10,000 partitions and 100,000 segments under {@code ulimit -n 1024}.
 */
@Tag("long")
class ManySegmentsIT {
  private static final boolean IS_LONG = Sample.isLongRun();
  private static final int OPEN_FILES = IS_LONG ? 1024 : 256;
  private static final int PARTITIONS = IS_LONG ? 10_000 : 400;
  private static final int SEGMENTS_EACH = IS_LONG ? 10 : 5;
  private static final String TOPIC = "wide";

  private final long firstTimestamp = System.currentTimeMillis() - TimeUnit.DAYS.toMillis(1);

  @TempDir(factory = InMemory.class)
  Path data;

  /** Each segment costs five fsyncs, which are not the subject here. */
  static final class InMemory implements TempDirFactory {
    @Override
    public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext extension)
        throws IOException {
      Path shared = Path.of("/dev/shm");
      boolean fits = shared.toFile().getUsableSpace() > (IS_LONG ? 4L << 30 : 1L << 30);
      return fits ? Files.createTempDirectory(shared, "junit") : Files.createTempDirectory("junit");
    }
  }

  @Test
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void are_written_read_expired_and_restarted() throws Exception {
    try (BrokerProcess broker = start()) {
      try (Admin admin = admin(broker)) {
        Map<String, String> configs = Map.of("segment.ms", "1", "retention.ms", "-1");
        admin
            .createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 1).configs(configs)))
            .all()
            .get();
      }
      for (int offset = 0; offset < SEGMENTS_EACH; offset++) {
        produce(broker, offset, firstTimestamp + 10L * offset);
      }
      assertThat(countSegments()).isEqualTo(PARTITIONS * SEGMENTS_EACH);
      readAll(broker);
      assertThat(broker.stop(600)).isZero();
    }
    try (BrokerProcess broker = start()) {
      readAll(broker);
      expire(broker);
      awaitExpiry(broker);
      assertThat(deletedButHeld(broker)).isEmpty();
      produce(broker, SEGMENTS_EACH, System.currentTimeMillis());
      broker.kill();
    }
    try (BrokerProcess broker = start()) {
      assertThat(read(broker, SEGMENTS_EACH))
          .allMatch(partition -> partition.logStartOffset() == SEGMENTS_EACH);
    }
  }

  private BrokerProcess start() throws IOException {
    return BrokerProcess.startUnder(
        List.of("sh", "-c", "ulimit -n " + OPEN_FILES + " && exec \"$@\" --log-level warn", "sh"),
        // Not the class path of the tests, whose many jars take a descriptor each.
        Path.of("../cli/target/tidelog.jar").toAbsolutePath().toString(),
        BrokerProcess.Options.of(data)
            .withJvm("-Xmx256m", "-XX:+ExitOnOutOfMemoryError")
            .with(
                // Beside 10,000 partitions, the default limit for this heap is about 50,000.
                "tidelog.max.segments=120000",
                "log.retention.check.interval.ms=500",
                "log.segment.delete.delay.ms=0"));
  }

  private static Admin admin(BrokerProcess broker) {
    return Admin.create(
        Map.of(
            "bootstrap.servers", broker.bootstrap(),
            "request.timeout.ms", 600_000,
            "default.api.timeout.ms", 600_000));
  }

  private static void expire(BrokerProcess broker) throws Exception {
    AlterConfigOp oneHour =
        new AlterConfigOp(new ConfigEntry("retention.ms", "3600000"), AlterConfigOp.OpType.SET);
    try (Admin admin = admin(broker)) {
      ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, TOPIC);
      admin.incrementalAlterConfigs(Map.of(topic, List.of(oneHour))).all().get();
    }
  }

  /** One record for each partition. A later timestamp rolls the segment. */
  private static void produce(BrokerProcess broker, int offset, long timestamp) throws IOException {
    for (int first = 0; first < PARTITIONS; first += 1000) {
      TopicProduceData topic = new TopicProduceData().setName(TOPIC);
      for (int i = first; i < Math.min(first + 1000, PARTITIONS); i++) {
        SimpleRecord record = new SimpleRecord(timestamp, value(i, offset).getBytes(UTF_8));
        topic
            .partitionData()
            .add(
                new PartitionProduceData()
                    .setIndex(i)
                    .setRecords(MemoryRecords.withRecords(Compression.NONE, record)));
      }
      ProduceRequestData body = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
      body.topicData().add(topic);
      assertThat(
              RawClient.callOnce(broker.port(), new ProduceRequest(body, (short) 11)).errorCounts())
          .containsOnlyKeys(Errors.NONE);
    }
  }

  private static void readAll(BrokerProcess broker) throws IOException {
    for (int offset = 0; offset < SEGMENTS_EACH; offset++) {
      read(broker, offset);
    }
  }

  /** Checks one offset of all partitions in one fetch, which holds a slice of each at once. */
  private static List<PartitionData> read(BrokerProcess broker, int offset) throws IOException {
    List<FetchPartition> wanted =
        IntStream.range(0, PARTITIONS)
            .mapToObj(i ->
                new FetchPartition()
                    .setPartition(i)
                    .setFetchOffset(offset)
                    .setPartitionMaxBytes(1000))
            .toList();
    FetchRequestData body =
        new FetchRequestData()
            .setTopics(List.of(new FetchTopic().setTopic(TOPIC).setPartitions(wanted)));
    FetchResponse response =
        (FetchResponse) RawClient.callOnce(broker.port(), new FetchRequest(body, (short) 12));
    assertThat(response.errorCounts()).containsOnlyKeys(Errors.NONE);
    List<PartitionData> partitions = response.data().responses().get(0).partitions();
    assertThat(partitions).hasSize(PARTITIONS);
    for (PartitionData partition : partitions) {
      Record record = FetchResponse.recordsOrFail(partition).records().iterator().next();
      assertThat(record.offset()).isEqualTo(offset);
      assertThat(UTF_8.decode(record.value()).toString())
          .isEqualTo(value(partition.partitionIndex(), offset));
    }
    return partitions;
  }

  private static String value(int partition, int offset) {
    return partition + "/" + offset;
  }

  private int countSegments() throws IOException {
    int count = 0;
    for (int i = 0; i < PARTITIONS; i++) {
      count += segmentFiles(data.resolve(TOPIC + "-" + i)).size();
    }
    return count;
  }

  /** Waits until each partition has only a new, empty segment. */
  private void awaitExpiry(BrokerProcess broker) throws Exception {
    List<String> expected = List.of("%020d.log".formatted(SEGMENTS_EACH));
    try (WatchService changes = data.getFileSystem().newWatchService()) {
      for (int i = 0; i < PARTITIONS; i++) {
        Path directory = data.resolve(TOPIC + "-" + i);
        WatchKey key = directory.register(changes, StandardWatchEventKinds.ENTRY_DELETE);
        while (!segmentFiles(directory).equals(expected)) {
          assertThat(ProcessHandle.of(broker.pid())).isPresent();
          changes.poll(1, TimeUnit.SECONDS);
          key.pollEvents();
          key.reset();
        }
        key.cancel();
      }
    }
  }

  private static List<String> segmentFiles(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(".log") || name.endsWith(".deleted"))
          .toList();
    }
  }

  /** Descriptors and maps that keep the space of deleted segment files. Empty without /proc. */
  private List<String> deletedButHeld(BrokerProcess broker) throws IOException {
    Path process = Path.of("/proc", Long.toString(broker.pid()));
    if (!Files.exists(process)) {
      return List.of();
    }
    List<String> held = new ArrayList<>(Files.readAllLines(process.resolve("maps")));
    try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(process.resolve("fd"))) {
      for (Path descriptor : descriptors) {
        try {
          held.add(Files.readSymbolicLink(descriptor).toString());
        } catch (NoSuchFileException closedMeanwhile) {
          // It holds nothing.
        }
      }
    }
    held.removeIf(line -> !line.contains(TOPIC + "-") || !line.endsWith("(deleted)"));
    return held;
  }
}
