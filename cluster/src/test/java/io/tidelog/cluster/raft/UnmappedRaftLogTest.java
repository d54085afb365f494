package io.tidelog.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidelog.cluster.TestCluster;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.raft.Isolation;
import org.apache.kafka.raft.LogFetchInfo;
import org.apache.kafka.raft.MetadataLogConfig;
import org.apache.kafka.raft.RaftLog;
import org.apache.kafka.raft.internals.KafkaRaftLog;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.server.util.KafkaScheduler;
import org.apache.kafka.snapshot.RawSnapshotWriter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnmappedRaftLogTest {
  private static final int EPOCH = 1;
  private static final MetadataLogConfig CONFIG =
      new MetadataLogConfig(
          new AbstractConfig(
              MetadataLogConfig.CONFIG_DEF,
              Map.of(MetadataLogConfig.INTERNAL_METADATA_LOG_SEGMENT_BYTES_CONFIG, 64 * 1024),
              false));

  @TempDir Path root;
  private final Random random = new Random(1);

  /** Never started, so that no background flush races with closing a log. */
  private final KafkaScheduler scheduler = new KafkaScheduler(1);

  @Test
  void a_running_node_touches_no_mapped_page_of_its_directory() throws Exception {
    try (TestCluster cluster = TestCluster.start(root, 1, Map.of())) {
      cluster.start(2);
      // Each batch is longer than Kafka's index interval.
      Map<String, String> configs =
          Map.of("leader.replication.throttled.replicas", "0:1,".repeat(2000) + "0:1");
      for (int i = 0; i < 3; i++) {
        NewTopic topic = new NewTopic("topic-" + i, Map.of(0, List.of(1, 2))).configs(configs);
        cluster.admin().createTopics(List.of(topic)).all().get();
      }

      assertThat(touchedMappings(root)).isEmpty();
    }
  }

  @Test
  void rolls_truncations_and_reads_touch_no_mapped_page() throws IOException {
    try (RaftLog log = open("ours")) {
      for (int step = 0; step < 100; step++) {
        change(log);
        read(log, log.startOffset());
        read(log, log.endOffset().offset() - 1);

        assertThat(touchedMappings(root)).as("step %d", step).isEmpty();
      }
    }
  }

  @Test
  void the_files_and_reads_equal_those_of_kafkas_log() throws IOException {
    for (int round = 0; round < 4; round++) {
      boolean isSwapped = round % 2 == 1;
      try (RaftLog ours = open(isSwapped ? "b" : "a");
          RaftLog kafkas = openWithKafka(isSwapped ? "a" : "b")) {
        assertSameReads(ours, kafkas);
        for (int step = 0; step < 60; step++) {
          change(ours, kafkas);
        }
        assertSameReads(ours, kafkas);
      }
      for (String suffix : List.of(".log", ".index", ".timeindex")) {
        assertThat(files("a", suffix)).isNotEmpty().hasSameSizeAs(files("b", suffix));
        for (Path file : files("a", suffix)) {
          assertThat(Files.mismatch(file, directory("b").resolve(file.getFileName())))
              .as("the first difference in %s", file)
              .isEqualTo(-1);
        }
      }
    }
  }

  @Test
  void a_read_does_not_scan_its_segment_from_the_start() throws IOException {
    try (RaftLog log = open("ours")) {
      log.appendAsFollower(batches(0, 20), EPOCH);
    }
    try (RaftLog log = open("ours")) {
      long recoveredEnd = log.endOffset().offset();
      log.appendAsFollower(batches(recoveredEnd, 20), EPOCH);
      for (long end : List.of(recoveredEnd, log.endOffset().offset())) {
        int position = positionOf(log, end - 1);
        try (FileChannel file =
            FileChannel.open(files("ours", ".log").get(0), StandardOpenOption.WRITE)) {
          file.write(ByteBuffer.allocate(position - 6000), 0); // A scan fails on these zeros.
        }

        assertThat(positionOf(log, end - 1)).isEqualTo(position);
      }
    }
  }

  @Test
  void appends_continue_while_an_index_cannot_be_opened() throws IOException {
    try (RaftLog kafkas = openWithKafka("kafkas")) {
      try (RaftLog ours = open("ours")) {
        Path index = files("ours", ".index").get(0);
        Path aside = Files.move(index, root.resolve("aside"));
        Files.createDirectory(index);
        MemoryRecords records = batches(0, 20);
        ours.appendAsFollower(records, EPOCH);
        kafkas.appendAsFollower(records, EPOCH);
        Files.delete(index);
        Files.move(aside, index);

        assertSameReads(ours, kafkas);
      }
      try (RaftLog restarted = open("ours")) {
        assertSameReads(restarted, kafkas);
      }
    }
  }

  private int positionOf(RaftLog log, long offset) throws IOException {
    var records = log.read(offset, Isolation.UNCOMMITTED, Integer.MAX_VALUE).records;
    return (int) Files.size(files("ours", ".log").get(0)) - records.sizeInBytes();
  }

  /** Makes the same random change to each log, and leaves records in it. */
  private void change(RaftLog... logs) {
    long start = logs[0].startOffset();
    long end = logs[0].endOffset().offset();
    int choice = random.nextInt(40);
    long truncatedEnd = Math.max(start, end - random.nextInt(100));
    for (RaftLog log : logs) {
      if (choice == 0) {
        OffsetAndEpoch id = new OffsetAndEpoch(end + 10, EPOCH);
        try (RawSnapshotWriter snapshot = log.createNewSnapshotUnchecked(id).orElseThrow()) {
          snapshot.freeze();
        }
        assertThat(log.truncateToLatestSnapshot()).isTrue();
      } else if (choice < 10) {
        log.truncateTo(truncatedEnd);
      }
    }
    boolean isLeader = random.nextBoolean();
    MemoryRecords records =
        batches(logs[0].endOffset().offset(), isLeader ? 1 : 1 + random.nextInt(30));
    for (RaftLog log : logs) {
      if (isLeader) {
        log.appendAsLeader(records, EPOCH);
      } else {
        log.appendAsFollower(records, EPOCH);
      }
    }
  }

  private MemoryRecords batches(long firstOffset, int count) {
    ByteBuffer buffer = ByteBuffer.allocate(count * 2000);
    for (long offset = firstOffset; offset < firstOffset + 3L * count; offset += 3) {
      long timestamp = offset + random.nextInt(50);
      SimpleRecord record = new SimpleRecord(timestamp, new byte[100 + random.nextInt(300)]);
      buffer.put(
          MemoryRecords.withRecords(offset, Compression.NONE, EPOCH, record, record, record)
              .buffer());
    }
    return MemoryRecords.readableRecords(buffer.flip());
  }

  private static void assertSameReads(RaftLog ours, RaftLog kafkas) {
    assertThat(ours.startOffset()).isEqualTo(kafkas.startOffset());
    assertThat(ours.endOffset()).isEqualTo(kafkas.endOffset());
    for (long offset = ours.startOffset(); offset < ours.endOffset().offset(); offset++) {
      assertThat(read(ours, offset)).isEqualTo(read(kafkas, offset));
    }
  }

  private static List<Object> read(RaftLog log, long offset) {
    LogFetchInfo fetched = log.read(offset, Isolation.UNCOMMITTED, 1);
    return List.of(fetched.startOffsetMetadata, fetched.records.sizeInBytes());
  }

  /** The mappings of files below the directory that have had a page fault. */
  private static List<String> touchedMappings(Path directory) throws IOException {
    Path mappings = Path.of("/proc/self/smaps");
    assumeTrue(Files.exists(mappings), "needs Linux");
    String prefix = directory.toRealPath().toString();
    List<String> touched = new ArrayList<>();
    String mapping = "";
    for (String line : Files.readAllLines(mappings)) {
      if (!Character.isUpperCase(line.charAt(0))) {
        mapping = line;
      } else if (line.startsWith("Rss:") && !line.endsWith(" 0 kB") && mapping.contains(prefix)) {
        touched.add(mapping);
      }
    }
    return touched;
  }

  private RaftLog open(String name) throws IOException {
    return UnmappedRaftLog.open(
        Files.createDirectories(directory(name)).toFile(), Time.SYSTEM, scheduler, CONFIG, 1);
  }

  private RaftLog openWithKafka(String name) throws IOException {
    return KafkaRaftLog.createLog(
        Topic.CLUSTER_METADATA_TOPIC_PARTITION,
        Uuid.METADATA_TOPIC_ID,
        Files.createDirectories(directory(name)).toFile(),
        Time.SYSTEM,
        scheduler,
        CONFIG,
        1);
  }

  private Path directory(String name) {
    return root.resolve(name).resolve(Topic.CLUSTER_METADATA_TOPIC_PARTITION.toString());
  }

  private List<Path> files(String name, String suffix) {
    return Stream.of(directory(name).toFile().list())
        .filter(file -> file.endsWith(suffix))
        .map(directory(name)::resolve)
        .toList();
  }
}
