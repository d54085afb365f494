package io.tidelog.metadata.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.controller.NewTopic;
import io.tidelog.disk.DiskFile;
import io.tidelog.metadata.IdentityFiles;
import io.tidelog.metadata.Ids;
import io.tidelog.metadata.TestTopics;
import io.tidelog.replica.Topic;
import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.store.CleanerSettings;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.storage.tools.verify.Severity;
import io.tidelog.storage.tools.verify.TopicCatalog;
import io.tidelog.storage.tools.verify.TopicCatalog.Cleanup;
import io.tidelog.storage.tools.verify.Verifier;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

/** A check that knows the metadata: of which topics there are, and of the metadata log itself. */
class SavedConfigsTest {
  private static final Path DATA = TestTopics.DATA;
  private static final Path METADATA = DATA.resolve("__cluster_metadata-0");

  private final SimDisk disk = new SimDisk(4);

  private TopicCatalog catalog() throws IOException {
    return SavedConfigs.read(disk, DATA).orElseThrow().catalog();
  }

  private List<Finding> findings() throws IOException {
    VerifyOptions options =
        VerifyOptions.deep().withThreads(1).withRecords(MetadataRecordCheck::of);
    return Verifier.verify(disk, DATA, options.withTopics(catalog())).atLeast(Severity.WARNING);
  }

  private List<Finding> findingsWithoutCatalog() throws IOException {
    VerifyOptions options =
        VerifyOptions.deep().withThreads(1).withRecords(MetadataRecordCheck::of);
    return Verifier.verify(disk, DATA, options).atLeast(Severity.WARNING);
  }

  private void folder(String name, TopicId id) throws IOException {
    disk.createDirectories(DATA.resolve(name));
    new PartitionMetadata(disk, DATA.resolve(name)).write(id);
  }

  @Test
  void what_a_check_needs_to_know_of_a_topic_is_what_was_set() throws IOException {
    Topic orders;
    try (TestTopics topics = TestTopics.start(disk)) {
      orders =
          topics.create(
              NewTopic.named("orders")
                  .withPartitions(3)
                  .withConfigs(
                      Map.of("cleanup.policy", "compact,delete", "index.interval.bytes", "77")));
      topics.create(NewTopic.named("plain"));
    }

    assertThat(catalog().find("orders"))
        .contains(new TopicCatalog.TopicFacts(Ids.topicId(orders.id()), 3, Cleanup.COMPACT, 77));
    assertThat(catalog().find("plain").orElseThrow().cleanup()).isEqualTo(Cleanup.DELETE);
    assertThat(catalog().find("none")).isEmpty();
    assertThat(findings()).isEmpty();
  }

  @Test
  void a_directory_of_another_topic_or_of_none_is_reported() throws IOException {
    try (TestTopics topics = TestTopics.start(disk)) {
      topics.create(NewTopic.named("orders"));
    }
    folder("orders-0", new TopicId(3, 4));
    folder("orders-1", new TopicId(3, 4));
    folder("unknown-0", new TopicId(5, 6));
    new LeaderEpochCheckpoint(disk, DATA.resolve("unknown-0")).write(List.of(new EpochEntry(0, 0)));
    folder("never-led-0", new TopicId(7, 8));

    assertThat(findings())
        .extracting(finding -> finding.kind() + " " + finding.file())
        .containsExactly(
            "TOPIC_UNKNOWN /data/unknown-0",
            "TOPIC_ID_WRONG /data/orders-0/partition.metadata",
            "TOPIC_ID_WRONG /data/orders-1/partition.metadata");
  }

  @Test
  void a_node_id_that_the_metadata_do_not_know_is_reported() throws IOException {
    try (TestTopics topics = TestTopics.start(disk)) {
      topics.create(NewTopic.named("orders"));
    }
    MetaProperties right = MetaProperties.read(disk, DATA).orElseThrow();
    new MetaProperties(right.clusterId(), right.nodeId() + 6, right.directoryId(), right.others())
        .write(disk, DATA);

    assertThat(findings())
        .extracting(finding -> finding.kind() + " " + finding.file())
        .containsExactly("IDENTITY_WRONG /data/meta.properties");
  }

  @Test
  void a_directory_that_a_crash_kept_from_being_put_aside_is_no_stranger() throws IOException {
    TopicId id;
    try (TestTopics topics = TestTopics.start(disk)) {
      Topic gone = topics.create(NewTopic.named("gone"));
      id = Ids.topicId(gone.id());
      topics.delete(gone);
    }
    assertThat(catalog().wasDeleted(id)).isTrue();
    folder("gone-0", id);

    assertThat(findings()).isEmpty();
  }

  @Test
  void the_directory_of_a_controller_only_node_causes_no_warning() throws IOException {
    try (TestTopics topics = TestTopics.start(disk)) {
      topics.create(NewTopic.named("orders"));
    }
    MetaProperties broker = MetaProperties.read(disk, DATA).orElseThrow();
    new MetaProperties(broker.clusterId(), 3000, broker.directoryId(), Map.of()).write(disk, DATA);
    write(
        METADATA.resolve("quorum-state"),
        "{\"leaderId\":3000,\"currentVoters\":[{\"voterId\":3000}]}");

    assertThat(catalog().brokers()).containsExactly(1, 3000);
    assertThat(findings()).isEmpty();
  }

  @Test
  void a_zookeeper_broker_in_migration_has_lost_no_metadata() throws IOException {
    folder("orders-0", new TopicId(3, 4));
    disk.createDirectories(METADATA);
    write(DATA.resolve("meta.properties"), "version=0\nbroker.id=1\n");

    assertThat(SavedConfigs.topics(disk, List.of(DATA))).isEmpty();
    assertThat(SavedConfigs.read(disk, DATA)).isEmpty();
  }

  @Test
  void a_migrated_broker_is_verified_and_served_although_only_one_directory_has_the_metadata()
      throws IOException {
    Path second = Path.of("/second");
    disk.createDirectories(second);
    try (TestTopics topics = TestTopics.start(disk)) {
      topics.create(NewTopic.named("orders"));
    }
    MetaProperties before = MetaProperties.read(disk, DATA).orElseThrow();
    String identity = "version=0\nbroker.id=1\ncluster.id=" + before.clusterId();
    disk.delete(DATA.resolve("meta.properties"));
    write(
        DATA.resolve("meta.properties"),
        identity + "\ndirectory.id=" + before.directoryId().orElseThrow());
    write(second.resolve("meta.properties"), identity);
    List<Path> both = List.of(second, DATA);

    VerifyOptions options = VerifyOptions.batches().withTopicsFrom(SavedConfigs::topics);
    assertThat(Verifier.verify(disk, both, options).findings()).isEmpty();
    assertThat(IdentityFiles.read(disk, both, OptionalInt.of(1)).orElseThrow().clusterId())
        .isEqualTo(before.clusterId());
    TestTopics.start(disk).close();
    assertThat(MetaProperties.read(disk, DATA)).contains(before);
    assertThat(catalog().find("orders")).isPresent();
  }

  @Test
  void metadata_to_which_a_migration_has_copied_no_topic_yet_is_not_used() throws IOException {
    TestTopics.start(disk).close();
    disk.delete(DATA.resolve("meta.properties"));
    write(DATA.resolve("meta.properties"), "version=0\nbroker.id=2\ncluster.id=c\n");

    assertThat(SavedConfigs.topics(disk, List.of(DATA))).isEmpty();
  }

  @Test
  void cleaner_settings_follow_the_server_settings_and_the_overrides() {
    Map<String, String> server = Map.of("log.cleaner.threads", "2", "log.cleaner.backoff.ms", "7");
    CleanerSettings settings =
        SavedConfigs.none().cleaner(server, Map.of("log.cleaner.threads", "3"));

    assertThat(settings.threads()).isEqualTo(3);
    assertThat(settings.backoffMs()).isEqualTo(7);
  }

  private void write(Path path, String text) throws IOException {
    try (DiskFile file = disk.create(path)) {
      file.write(StandardCharsets.UTF_8.encode(text), 0);
    }
  }

  @Test
  void every_byte_of_a_snapshot_counts() throws IOException {
    Map<String, String> eachChange = Map.of("metadata.log.max.record.bytes.between.snapshots", "1");
    try (TestTopics topics = TestTopics.start(disk, eachChange)) {
      topics.create(NewTopic.named("orders"));
    }
    assertThat(findings()).isEmpty();
    String name =
        disk.list(METADATA).stream().filter(n -> n.endsWith(".checkpoint")).findFirst().get();
    Path snapshot = METADATA.resolve(name);
    List<String> missed = new ArrayList<>();
    try (DiskFile file = disk.open(snapshot)) {
      byte[] sound = new byte[(int) file.sizeBytes()];
      file.read(ByteBuffer.wrap(sound), 0);
      for (int at = 0; at < sound.length; at++) {
        file.write(ByteBuffer.wrap(new byte[] {(byte) (sound[at] ^ (1 << (at % 8)))}), at);
        addIfMissed(snapshot, "bit " + at % 8 + " of byte " + at, missed);
        file.write(ByteBuffer.wrap(sound, at, 1), at);
      }
      for (int length = sound.length - 1; length >= 0; length--) {
        file.truncate(length);
        addIfMissed(snapshot, "a cut at " + length, missed);
      }
    }
    assertThat(missed).isEmpty();
  }

  private void addIfMissed(Path snapshot, String what, List<String> missed) throws IOException {
    boolean isNamed =
        findingsWithoutCatalog().stream()
            .anyMatch(finding ->
                finding.kind() == FindingKind.METADATA_SNAPSHOT_DAMAGED
                    && finding.file().equals(snapshot));
    if (!isNamed) {
      missed.add(what);
    }
  }
}
