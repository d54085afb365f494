package io.tidelog.metadata.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.controller.NewTopic;
import io.tidelog.disk.DiskFile;
import io.tidelog.metadata.RejectedDirectoryException;
import io.tidelog.metadata.TestTopics;
import io.tidelog.metadata.WithDirectory;
import io.tidelog.replica.Topic;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.tools.repair.Repair;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * A repair keeps what can be read of damaged metadata, and each topic whose partitions are here.
 */
public class MetadataRebuilderTest extends WithDirectory {
  static final Path QUARANTINE = Path.of("/quarantine");
  static final String GARBAGE = "garbage";

  public static void repair(SimDisk disk) throws IOException {
    VerifyOptions options =
        VerifyOptions.deep()
            .withThreads(1)
            .withRecords(MetadataRecordCheck::of)
            .withTopicsFrom(SavedConfigs::topics);
    Repair.Plan left =
        new Repair(disk, DATA, options)
            .with(new MetadataRebuilder(List.of(DATA), new SplittableRandom(1)))
            .apply(QUARANTINE, step -> {});
    assertThat(left.isSound()).as("%s", left).isTrue();
  }

  /** Damages the first record of the metadata log that holds this word, and the batch with it. */
  static void damage(SimDisk disk, String word) throws IOException {
    try (DiskFile log = disk.open(METADATA_LOG)) {
      ByteBuffer bytes = ByteBuffer.allocate((int) log.sizeBytes());
      log.read(bytes, 0);
      int at = StandardCharsets.ISO_8859_1.decode(bytes.flip()).toString().indexOf(word);
      assertThat(at).isPositive();
      log.write(StandardCharsets.US_ASCII.encode(GARBAGE), at);
    }
  }

  static LogSettings settings(TestTopics topics, String topic) {
    return topics.cache().find(topic).orElseThrow().partitions().get(0).log().settings();
  }

  private static long retentionMs(Topic topic) {
    return topic.partitions().get(0).log().settings().retentionMs();
  }

  @Test
  void a_topic_that_is_lost_has_its_id_and_partitions_again_and_keeps_every_record()
      throws IOException {
    Topic lost;
    try (TestTopics topics = TestTopics.start(disk)) {
      lost =
          topics.create(
              NewTopic.named("invoices")
                  .withPartitions(3)
                  .withConfigs(Map.of("retention.ms", "5")));
    }
    damage(disk, "invoices");

    repair(disk);

    try (TestTopics topics = TestTopics.start(disk)) {
      Topic found = topics.cache().find("invoices").orElseThrow();
      assertThat(found.id()).isEqualTo(lost.id());
      assertThat(found.partitionCount()).isEqualTo(3);
      assertThat(retentionMs(found)).isEqualTo(-1);
    }
  }

  @Test
  void what_came_before_and_after_the_damage_counts() throws IOException {
    try (TestTopics topics = TestTopics.start(disk)) {
      topics.create(NewTopic.named("before").withConfigs(Map.of("delete.retention.ms", "5")));
      Topic deleted = topics.create(NewTopic.named("deleted-later"));
      topics.create(NewTopic.named("invoices"));
      topics.create(NewTopic.named("after").withConfigs(Map.of("delete.retention.ms", "6")));
      topics.delete(deleted);
    }
    damage(disk, "invoices");

    repair(disk);

    try (TestTopics topics = TestTopics.start(disk)) {
      assertThat(topics.cache().image().topics().topicsByName().keySet())
          .containsExactlyInAnyOrder("before", "invoices", "after");
      assertThat(settings(topics, "before").compaction().deleteRetentionMs()).isEqualTo(5);
      assertThat(settings(topics, "after").compaction().deleteRetentionMs()).isEqualTo(6);
    }
  }

  /** Changes of partitions may follow whose topic is lost, and its folders with it. */
  @Test
  void what_is_about_a_lost_topic_means_nothing_any_more() throws IOException {
    try (TestTopics topics = TestTopics.start(disk)) {
      Topic lost = topics.create(NewTopic.named("invoices"));
      topics.create(NewTopic.named("after"));
      topics.delete(lost);
    }
    damage(disk, "invoices");

    repair(disk);

    try (TestTopics topics = TestTopics.start(disk)) {
      assertThat(topics.cache().image().topics().topicsByName()).containsOnlyKeys("after");
    }
  }

  @Test
  void the_id_of_the_metadata_log_itself_is_known() throws IOException {
    TestTopics.start(disk).close();
    disk.delete(METADATA.resolve("partition.metadata"));

    repair(disk);

    assertThat(new PartitionMetadata(disk, METADATA).read()).contains(TopicId.METADATA);
  }

  @Test
  void no_producer_id_is_given_twice() throws IOException {
    long given;
    try (TestTopics topics = TestTopics.start(disk)) {
      given = TestTopics.await(topics.controller().nextProducerId());
    }
    overwrite(METADATA_LOG, (int) disk.sizeBytes(METADATA_LOG) - 3, new byte[] {99});

    repair(disk);

    try (TestTopics topics = TestTopics.start(disk)) {
      assertThat(TestTopics.await(topics.controller().nextProducerId())).isGreaterThan(given);
    }
  }

  @Test
  void without_meta_properties_nobody_knows_whose_metadata_to_begin() throws IOException {
    try (TestTopics topics = TestTopics.start(disk)) {
      topics.create(NewTopic.named("invoices"));
    }
    damage(disk, "invoices");
    disk.delete(DATA.resolve("meta.properties"));

    assertThatThrownBy(() -> repair(disk))
        .isInstanceOf(RejectedDirectoryException.class)
        .hasMessageContaining("/data/meta.properties is missing");
  }

  @Test
  void metadata_whose_directory_is_gone_begin_again_too() throws IOException {
    try (TestTopics topics = TestTopics.start(disk)) {
      topics.create(NewTopic.named("invoices"));
    }
    disk.rename(METADATA, Path.of("/gone"));

    repair(disk);

    try (TestTopics topics = TestTopics.start(disk)) {
      assertThat(topics.cache().find("invoices")).isPresent();
    }
  }

  @Test
  void emptied_metadata_whose_end_nobody_noted_give_no_producer_id_twice() throws IOException {
    long given;
    try (TestTopics topics = TestTopics.start(disk)) {
      topics.create(NewTopic.named("invoices"));
      given = TestTopics.await(topics.controller().nextProducerId());
    }
    overwrite(DATA.resolve("invoices-0").resolve(METADATA_LOG.getFileName()), 0, new byte[] {0});
    disk.delete(DATA.resolve(".kafka_cleanshutdown"));
    disk.delete(DATA.resolve("recovery-point-offset-checkpoint"));
    try (DiskFile log = disk.open(METADATA_LOG)) {
      log.truncate(0);
    }
    assertRefused("__cluster_metadata-0", "invoices-0");

    repair(disk);

    try (TestTopics topics = TestTopics.start(disk)) {
      assertThat(TestTopics.await(topics.controller().nextProducerId())).isGreaterThan(given);
    }
  }

  @Test
  void a_topic_that_is_lost_is_not_compacted_by_the_default_of_the_server() throws IOException {
    try (TestTopics topics = TestTopics.start(disk)) {
      topics.create(NewTopic.named("invoices").withConfigs(Map.of("cleanup.policy", "delete")));
    }
    damage(disk, "invoices");

    repair(disk);

    try (TestTopics topics = TestTopics.start(disk, Map.of("log.cleanup.policy", "compact"))) {
      Topic found = topics.cache().find("invoices").orElseThrow();
      assertThat(found.partitions().get(0).log().settings().compacts()).isFalse();
    }
  }

  /** Nobody knows what a lost record was about: it may have raised the retention of any topic. */
  @Test
  void after_a_loss_all_topics_keep_every_record_and_the_plan_names_what_they_had()
      throws IOException {
    Map<String, String> configs = Map.of("retention.ms", "5", "max.compaction.lag.ms", "7");
    try (TestTopics topics = TestTopics.start(disk)) {
      topics.create(NewTopic.named("own").withConfigs(configs));
      topics.create(NewTopic.named("plain"));
      topics.delete(topics.create(NewTopic.named("invoices")));
    }
    damage(disk, "invoices");

    MetadataRebuilder renewal = new MetadataRebuilder(List.of(DATA), new SplittableRandom(1));
    assertThat(renewal.plan(disk, METADATA).does())
        .contains("keep every record", "own retention.ms=5", "own max.compaction.lag.ms=7");
    repair(disk);

    Map<String, String> server =
        Map.of("log.cleanup.policy", "compact,delete", "log.retention.bytes", "1");
    try (TestTopics topics = TestTopics.start(disk, server)) {
      for (String topic : List.of("own", "plain")) {
        assertThat(settings(topics, topic).retentionMs()).isEqualTo(-1);
        assertThat(settings(topics, topic).retentionBytes()).isEqualTo(-1);
        assertThat(settings(topics, topic).compaction().minLagMs()).isEqualTo(Long.MAX_VALUE);
      }
    }
  }
}
