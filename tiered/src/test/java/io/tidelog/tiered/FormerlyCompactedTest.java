package io.tidelog.tiered;

import static org.apache.kafka.common.config.ConfigResource.Type.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.NioDisk;
import io.tidelog.objectstore.DirectoryStore;
import io.tidelog.objectstore.ObjectStore;
import io.tidelog.objectstore.owner.NodeClaims;
import io.tidelog.objectstore.owner.Ownership;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.view.SegmentInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compaction has emptied the segments at offsets 0 and 3 of a topic that is tiered afterwards. */
class FormerlyCompactedTest {
  private static final String NAME = "prices";
  private static final String KEYS = "aabccde";
  private static final List<OffsetRange> GAPS =
      List.of(new OffsetRange(0, 1), new OffsetRange(3, 4));

  @TempDir Path directory;

  @Test
  void an_empty_segment_is_no_loss() throws Exception {
    try (TieredNode node = compacted(false)) {
      node.tierAll(NAME);

      assertIsComplete(node);
    }
  }

  @Test
  void a_segment_that_is_lost_before_its_upload_is_not_taken_for_an_empty_one() throws Exception {
    try (TieredNode node = compacted(true)) {
      loseFirstSegments(node);
      node.start();
      node.alter(TOPIC, NAME, "remote.log.copy.disable", "false", "local.retention.ms", "1");
      node.tierAll(NAME);

      assertThat(node.read(NAME, 0)).containsExactly(2, 4, 5, 6);
      assertThat(LogLosses.of(node.log(NAME)).all().overlaps(1, 2)).isTrue();
    }
  }

  /** Release 0.6 has left out the empty segments, which only the topic "kept" still has. */
  @Test
  void the_gaps_of_release_06_stay_readable_and_are_reported_only_without_evidence()
      throws Exception {
    unzipRelease06();
    try (TieredNode node = new TieredNode(directory)) {
      node.alter(TOPIC, "kept", "local.retention.ms", "1");
      node.tierAll("kept");
      node.probe().runNow().get();
      node.restart();

      for (String topic : List.of("kept", NAME)) {
        assertThat(node.objects(topic, ".log")).hasSize(KEYS.length());
        LogHealing.of(node.log(topic)).setSole(false);
        assertThat(node.read(topic, 0)).containsExactly(1, 2, 4, 5, 6);
        LogHealing.of(node.log(topic)).setSole(true);
      }
      assertThat(node.losses()).singleElement().asString().contains(NAME, "Either compaction");
      assertThat(node.giveUp(NAME)).isEqualTo(GAPS);
      node.restart();
      node.probe().runNow().get();
      assertThat(node.losses()).isEmpty();
    }
  }

  @Test
  void the_gaps_of_release_06_stop_no_consumer_if_the_topic_has_got_more_replicas()
      throws Exception {
    unzipRelease06();
    // Without the cleaner's offsets the gaps stay open until the partition has several replicas.
    Path cleaned = directory.resolve("data/cleaner-offset-checkpoint");
    String offsets = Files.readString(cleaned);
    Files.delete(cleaned);
    try (TieredNode node = new TieredNode(directory)) {
      node.alter(TOPIC, NAME, "remote.log.copy.disable", "true", "local.retention.ms", "-2");
      node.stop();
      Files.writeString(cleaned, offsets);
      node.start();
      LogHealing.of(node.log(NAME)).setSole(false);
      node.until(() -> !LogLosses.of(node.log(NAME)).blockingGaps().isEmpty());

      node.alter(TOPIC, NAME, "remote.log.copy.disable", "false");
      node.until(() -> node.objects(NAME, ".log").size() == KEYS.length());

      assertThat(node.read(NAME, 0)).containsExactly(1, 2, 4, 5, 6);
      assertThat(node.losses())
          .filteredOn(loss -> loss.startsWith(NAME))
          .singleElement()
          .asString()
          .contains("consumers skip them. Either compaction");
    }
  }

  /** One of the other replicas may still have the records. */
  @Test
  void among_several_replicas_a_gap_is_reported_and_stays_until_it_is_given_up() throws Exception {
    try (TieredNode node = new TieredNode(directory)) {
      node.create(NAME, "remote.log.copy.disable", "true", "local.retention.ms", "-2");
      node.write(NAME, 0, 9);
      loseFirstSegments(node);
      node.start();
      node.alter(TOPIC, NAME, "remote.log.copy.disable", "false", "local.retention.ms", "1");
      node.tierAll(NAME);
      LogHealing.of(node.log(NAME)).setSole(false);

      node.probe().runNow().get();

      assertThat(node.losses()).singleElement().asString().contains("consumers stop there");
      assertThat(node.objects(NAME, ".log")).hasSize(1);
      assertThat(node.giveUp(NAME)).containsExactly(new OffsetRange(0, 6));
      assertThat(node.losses()).isEmpty();
      assertThat(node.read(NAME, 0)).containsExactly(6, 7, 8);
      node.probe().runNow().get();
      assertThat(node.objects(NAME, ".log")).hasSize(2);
    }
  }

  private static void loseFirstSegments(TieredNode node) throws IOException {
    List<SegmentInfo> lost = List.copyOf(node.log(NAME).segmentInfos().subList(0, 2));
    node.stop();
    for (SegmentInfo segment : lost) {
      for (String suffix : SegmentFiles.DATA_SUFFIXES) {
        Files.deleteIfExists(segment.path(suffix));
      }
    }
  }

  private void unzipRelease06() throws Exception {
    String name = "/released/c7d0fa0f/formerly-compacted.zip";
    try (ZipInputStream zip = new ZipInputStream(getClass().getResourceAsStream(name))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        if (!entry.isDirectory()) {
          Path file = directory.resolve(entry.getName());
          Files.createDirectories(file.getParent());
          Files.copy(zip, file);
        }
      }
    }
    ObjectStore store = new DirectoryStore(new NioDisk(), directory.resolve("bucket"));
    new Ownership(
            Ownership.Use.TIER, store.location(), new NioDisk(), List.of(directory.resolve("data")))
        .takeOver(NodeClaims.lastFor(store, 1).orElseThrow());
  }

  private static void assertIsComplete(TieredNode node) throws Exception {
    assertThat(node.read(NAME, 0)).containsExactly(1, 2, 4, 5, 6);
    assertThat(node.list(NAME, OffsetSpec.forTimestamp(node.firstMs + 3))).isEqualTo(4);
    assertThat(LogLosses.of(node.log(NAME)).all()).isEmpty();
    assertThat(node.objects(NAME, ".log")).as("no gap stops a new replica").hasSize(KEYS.length());
  }

  private TieredNode compacted(boolean holdsUploads) throws Exception {
    TieredNode node = new TieredNode(directory, Map.of("log.cleaner.backoff.ms", "3600000"));
    node.create(NAME, "remote.storage.enable", "false", "cleanup.policy", "compact");
    try (KafkaProducer<String, String> producer = node.producer(Map.of())) {
      for (int i = 0; i < KEYS.length(); i++) {
        String key = KEYS.substring(i, i + 1);
        producer
            .send(new ProducerRecord<>(NAME, 0, node.firstMs + i, key, i + "-".repeat(700)))
            .get();
      }
    }
    node.compactor().compactAndWait(node.log(NAME));
    assertThat(node.log(NAME).segmentInfos())
        .filteredOn(segment -> segment.sizeBytes() == 0)
        .extracting(SegmentInfo::baseOffset)
        .containsExactly(0L, 3L);
    if (holdsUploads) {
      node.alter(TOPIC, NAME, "remote.log.copy.disable", "true", "local.retention.ms", "-2");
    }
    node.alter(TOPIC, NAME, "cleanup.policy", "delete", "remote.storage.enable", "true");
    return node;
  }
}
