package io.tidelog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.controller.Controller;
import io.tidelog.controller.MorePartitions;
import io.tidelog.controller.NewTopic;
import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.replica.Topic;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.scan.BatchWalk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The Kafka release that formatted a directory can read every record that Tidelog adds to it. */
class MetadataVersionTest extends WithDirectory {
  private static final Path BOOTSTRAP = DATA.resolve("bootstrap.checkpoint");
  private static final Map<String, String> SETTINGS = Map.of("offsets.topic.num.partitions", "2");

  static IntStream levels() {
    return IntStream.rangeClosed(
        MetadataVersion.MINIMUM_VERSION.featureLevel(),
        MetadataVersion.LATEST_PRODUCTION.featureLevel());
  }

  @ParameterizedTest
  @MethodSource("levels")
  void every_record_is_written_at_the_level_of_the_directory(int level) throws IOException {
    MetadataVersion version = MetadataVersion.fromFeatureLevel((short) level);
    format(level);
    admit();
    try (TestTopics topics = TestTopics.start(disk, SETTINGS)) {
      topics.create(NewTopic.named("orders").withConfigs(Map.of("retention.ms", "5")));
      TestTopics.await(
          topics
              .controller()
              .createPartitions(
                  List.of(new MorePartitions("orders", 2, Optional.empty())),
                  Controller.Mode.APPLY));
      TestTopics.await(topics.autoCreator().findOrCreate("__consumer_offsets"));
      TestTopics.await(topics.controller().nextProducerId());
      topics.delete(topics.create(NewTopic.named("deleted")));
    }
    disk.delete(DATA.resolve(".kafka_cleanshutdown")); // forces leader elections
    TestTopics.start(disk, SETTINGS).close();

    List<ApiMessageAndVersion> log = records(METADATA_LOG);
    assertThat(log).filteredOn(record -> record.message() instanceof PartitionRecord).hasSize(5);
    assertThat(log)
        .filteredOn(record -> record.message() instanceof PartitionChangeRecord)
        .hasSize(4);
    assertWrittenAt(version, log);

    try (TestTopics topics =
        TestTopics.start(disk, Map.of("metadata.log.max.record.bytes.between.snapshots", "1"))) {
      topics.create(NewTopic.named("later"));
    }
    SnapshotName snapshot = new MetadataDirectory(disk, METADATA).snapshots().get(0);
    assertWrittenAt(version, records(METADATA.resolve(snapshot.fileName())));
    admit();
    try (TestTopics topics = TestTopics.start(disk)) {
      assertThat(topics.cache().image().features().metadataVersionOrThrow()).isEqualTo(version);
      assertThat(topics.cache().all())
          .extracting(Topic::name)
          .containsExactlyInAnyOrder("orders", "later", "__consumer_offsets");
    }
  }

  @Test
  void a_bootstrap_file_with_an_unsupported_level_is_rejected() throws IOException {
    format(7);
    disk.delete(BOOTSTRAP);
    writeBatch(BOOTSTRAP, MetadataRecords.featureLevel("metadata.version", (short) 4));

    assertRejected(
        RejectedDirectoryException.Reason.UNSUPPORTED_METADATA, "bootstrap.checkpoint", "level 4");
  }

  @Test
  void a_log_from_before_metadata_versions_is_rejected() throws IOException {
    format(7);
    disk.delete(BOOTSTRAP);
    writeBatch(METADATA_LOG, MetadataRecords.topic("orders", new Uuid(4, 4)));

    assertRejected(
        RejectedDirectoryException.Reason.UNSUPPORTED_METADATA,
        "no metadata.version",
        "Kafka 3.2 or older");
  }

  /** Kafka 3.7 (level 17) added directory ids to version 1 of both records, Kafka 4.0 version 2. */
  private static void assertWrittenAt(MetadataVersion version, List<ApiMessageAndVersion> records) {
    boolean hasDirectories = version.featureLevel() >= 17;
    int partitionVersion = version.isElrSupported() ? 2 : hasDirectories ? 1 : 0;
    for (ApiMessageAndVersion record : records) {
      boolean isVersioned =
          record.message() instanceof PartitionRecord
              || record.message() instanceof PartitionChangeRecord;
      assertThat((int) record.version())
          .as("%s", record)
          .isEqualTo(isVersioned ? partitionVersion : 0);
      if (record.message() instanceof PartitionRecord partition) {
        assertThat(partition.directories()).hasSize(hasDirectories ? 1 : 0);
      }
    }
  }

  /** Leaves what {@code kafka-storage format} of Kafka 3.x leaves. */
  private void format(int level) throws IOException {
    disk.createDirectories(DATA);
    new MetaProperties("cluster", 1, Optional.empty(), Map.of()).write(disk, DATA);
    writeBatch(BOOTSTRAP, MetadataRecords.featureLevel("metadata.version", (short) level));
  }

  private void writeBatch(Path path, ApiMessageAndVersion record) throws IOException {
    disk.createDirectories(path.getParent());
    RecordBatch batch = new MetadataCodec().encode(List.of(record), 1);
    batch.stampLeaderEpoch(0);
    try (DiskFile file = disk.create(path)) {
      file.write(batch.buffer().slice(batch.position(), batch.sizeBytes()), 0);
    }
  }

  private List<ApiMessageAndVersion> records(Path path) throws IOException {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    try (DiskFile file = disk.openReadOnly(path)) {
      BatchWalk walk = BatchWalk.scan(file, 0, (int) file.sizeBytes());
      while (walk.next()) {
        records.addAll(new MetadataCodec().decode(walk.soundBatch()));
      }
    }
    return records;
  }
}
