package io.tidelog.tiered;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.write.BackupAgent;
import io.tidelog.disk.NioDisk;
import io.tidelog.objectstore.owner.Ownership;
import io.tidelog.storage.checkpoint.LostOffsets;
import io.tidelog.storage.checkpoint.SideFile;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.store.CompactionOutlook.Progress;
import io.tidelog.storage.store.Compactor;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.utils.Utils;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A single node with a backup and a remote store. A segment has three records. */
class HealingFromCopiesTest {
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

  @TempDir Path directory;
  private TieredNode node;
  private Path store;

  enum Loss {
    BIT,
    LAST_BIT,
    FIRST_SEGMENT,
    INNER_SEGMENT,
    LAST_SEGMENT,
    DIRECTORY;

    void strike(Path folder) throws IOException {
      if (this == DIRECTORY) {
        Utils.delete(folder.toFile());
        return;
      }
      List<Path> logs;
      try (Stream<Path> files = Files.list(folder)) {
        logs =
            files
                .filter(file -> file.toString().endsWith(".log") && file.toFile().length() > 0)
                .sorted()
                .toList();
      }
      Path log =
          logs.get(
              this == FIRST_SEGMENT
                  ? 0
                  : name().startsWith("LAST") ? logs.size() - 1 : Math.min(1, logs.size() - 1));
      if (name().endsWith("BIT")) {
        byte[] bytes = Files.readAllBytes(log);
        bytes[bytes.length - 2] ^= 4;
        Files.write(log, bytes);
      } else {
        for (String suffix : List.of(".log", ".index", ".timeindex", ".txnindex")) {
          Files.deleteIfExists(Path.of(log.toString().replace(".log", suffix)));
        }
      }
    }
  }

  @BeforeEach
  void start() throws Exception {
    store = directory.resolve("store");
    node =
        new TieredNode(
            directory,
            Map.of(
                "tidelog.backup.location", store.toUri().toString(),
                "tidelog.backup.interval.ms", "3600000",
                "log.cleaner.backoff.ms", "20",
                "offsets.topic.num.partitions", "1",
                "transaction.state.log.num.partitions", "1"));
  }

  @AfterEach
  void stop() throws IOException {
    node.close();
  }

  private static ConditionFactory soon() {
    return await()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(10))
        .pollInSameThread();
  }

  private static List<Integer> numbers(int from, int to) {
    return IntStream.range(from, to).boxed().toList();
  }

  private void createLocal(String topic, String policy) throws Exception {
    node.create(
        topic,
        "remote.storage.enable",
        "false",
        "cleanup.policy",
        policy,
        "min.cleanable.dirty.ratio",
        "0.01");
  }

  private void point() {
    soon().ignoreExceptions().untilAsserted(() -> node.feature(BackupAgent.class).runNow().get());
  }

  private Path folder(String topic) {
    return node.data.resolve(topic + "-0");
  }

  private void loseCheckpointsOf(String topic) throws IOException {
    for (String name : List.of("recovery-point", "replication", "log-start")) {
      Path file = node.data.resolve(name + "-offset-checkpoint");
      List<String> rows = new ArrayList<>(Files.readAllLines(file));
      rows.removeIf(row -> row.startsWith(topic + " "));
      rows.set(1, Integer.toString(rows.size() - 2));
      Files.write(file, rows);
    }
  }

  @Test
  void each_kind_of_loss_is_healed_with_its_transactions() throws Exception {
    List<Integer> committed = new ArrayList<>();
    for (Loss loss : Loss.values()) {
      createLocal(loss.name(), "delete");
    }
    try (KafkaProducer<String, String> producer = node.producer(Map.of("transactional.id", "t"))) {
      producer.initTransactions();
      for (int first = 0; first < 16; first += 4) {
        producer.beginTransaction();
        for (int i : numbers(first, first + 4)) {
          for (Loss loss : Loss.values()) {
            producer.send(new ProducerRecord<>(loss.name(), TieredNode.value(i))).get();
          }
        }
        if (first % 8 == 0) {
          producer.abortTransaction();
        } else {
          producer.commitTransaction();
          committed.addAll(numbers(first, first + 4));
        }
      }
    }
    for (Loss loss : Loss.values()) {
      soon().until(() -> node.offsets(loss.name()).stable() == 20);
    }
    node.stop();
    for (Loss loss : Loss.values()) {
      loss.strike(folder(loss.name()));
    }

    node.start();

    committed.add(16);
    for (Loss loss : Loss.values()) {
      assertThat(node.write(loss.name(), 16, 17)).as(loss.name()).isEqualTo(20);
      assertThat(node.read(loss.name(), 0)).as(loss.name()).isEqualTo(committed);
    }
    assertThat(node.losses()).isEmpty();
    point();
    node.restart();
    for (Loss loss : Loss.values()) {
      assertThat(node.read(loss.name(), 0)).as(loss.name()).isEqualTo(committed);
    }
    assertThat(node.losses()).isEmpty();
  }

  @Test
  void a_compacted_log_gets_no_deleted_key_back() throws Exception {
    for (Loss loss : Loss.values()) {
      createLocal(loss.name(), "compact");
    }
    try (KafkaProducer<String, String> producer = node.producer(Map.of())) {
      for (int i = 0; i < 30; i++) {
        for (Loss loss : Loss.values()) {
          String key = "key" + (i < 24 ? i % 12 : i);
          producer
              .send(new ProducerRecord<>(loss.name(), key, i == 12 ? null : TieredNode.value(i)))
              .get();
        }
        if (i == 11) {
          point();
        }
      }
    }
    Map<String, String> expected = node.table("BIT");
    assertThat(expected).hasSize(17).doesNotContainKey("key0");
    for (Loss loss : Loss.values()) {
      soon().until(() -> node.offsets(loss.name()).sizeBytes() < 24 * 270);
    }
    node.stop();
    for (Loss loss : Loss.values()) {
      loss.strike(folder(loss.name()));
    }

    node.start();

    for (Loss loss : Loss.values()) {
      assertThat(node.table(loss.name())).as(loss.name()).isEqualTo(expected);
    }
    soon().until(() -> node.losses().isEmpty());
  }

  @ParameterizedTest
  @EnumSource(names = {"BIT", "DIRECTORY"})
  void a_coordinator_waits_for_its_state(Loss loss) throws Exception {
    createLocal("orders", "delete");
    node.admin
        .alterConsumerGroupOffsets("group", Map.of(ORDERS, new OffsetAndMetadata(7)))
        .all()
        .get();
    node.stop();
    loss.strike(folder("__consumer_offsets"));
    if (loss == Loss.DIRECTORY) {
      loseCheckpointsOf("__consumer_offsets");
    }

    node.start();

    assertThat(
            node.admin
                .listConsumerGroupOffsets("group")
                .partitionsToOffsetAndMetadata()
                .get()
                .get(ORDERS)
                .offset())
        .isEqualTo(7);
  }

  @Test
  void while_the_store_is_away_consumers_wait_and_producers_go_on() throws Exception {
    createLocal("orders", "delete");
    node.write("orders", 0, 12);
    node.stop();
    Loss.INNER_SEGMENT.strike(folder("orders"));
    Path away = Files.move(store, directory.resolve("unmounted"));

    node.start();

    soon().until(() -> node.losses().equals(List.of("UNAVAILABLE offsets 3 to 5")));
    assertThatThrownBy(() -> node.partition("orders").read(3, 1, ReadUpTo.HIGH_WATERMARK))
        .isInstanceOf(LostOffsetsException.class);
    assertThat(node.partition("orders").isLostEverywhere(3)).isFalse();
    node.write("orders", 12, 13);
    assertThat(node.read("orders", 6)).isEqualTo(numbers(6, 13));
    Files.move(away, store);
    assertThat(node.read("orders", 0)).isEqualTo(numbers(0, 13));
  }

  @Test
  void the_coordinator_keeps_its_outcomes_while_a_log_waits_for_the_store() throws Exception {
    createLocal("orders", "delete");
    createLocal("table", "compact");
    node.write("orders", 0, 12);
    try (KafkaProducer<String, String> producer = node.producer(Map.of("transactional.id", "a"))) {
      producer.initTransactions();
    }
    node.stop();
    Loss.INNER_SEGMENT.strike(folder("orders"));
    Path away = Files.move(store, directory.resolve("unmounted"));
    node.start();
    Compactor compactor = node.compactor();
    var outcomes = node.partition("__transaction_state").log().topicPartition();
    var table = node.partition("table").log().topicPartition();

    for (var partition : List.of(outcomes, table, table)) {
      compactor.compact(partition);
      soon().until(() -> compactor.outlook(table).orElseThrow().progress() == Progress.NONE);
    }

    assertThat(compactor.outlook(outcomes).orElseThrow().progress()).isEqualTo(Progress.REQUESTED);
    Files.move(away, store);
    soon().until(() -> compactor.outlook(outcomes).orElseThrow().progress() == Progress.NONE);
  }

  @Test
  void a_point_lists_the_segments_of_a_quiet_table_until_compaction_merges_them() throws Exception {
    node.create(
        "table",
        "remote.storage.enable",
        "false",
        "cleanup.policy",
        "compact",
        "min.cleanable.dirty.ratio",
        "1");
    try (KafkaProducer<String, String> producer = node.producer(Map.of())) {
      for (int i = 0; i < 30; i++) {
        producer.send(new ProducerRecord<>("table", "key", TieredNode.value(i))).get();
      }
    }
    node.stop();
    Files.delete(folder("table").resolve(SideFile.SEGMENTS.fileName())); // As Kafka does.
    node.start();
    point();
    LostOffsets list = SideFile.SEGMENTS.in(new NioDisk(), folder("table"));

    assertThat(list.read()).hasSizeGreaterThan(6);

    node.compactor().compact(node.partition("table").log().topicPartition());

    soon().until(() -> node.offsets("table").sizeBytes() < 6 * 270);
    assertThat(list.read())
        .allMatch(one -> Files.exists(folder("table").resolve("%020d.log".formatted(one.start()))));
  }

  @Test
  void a_flipped_bit_in_the_backup_is_corrected() throws Exception {
    createLocal("orders", "delete");
    node.write("orders", 0, 12);
    node.stop();
    Loss.INNER_SEGMENT.strike(folder("orders"));
    int flipped = 0;
    try (Stream<Path> files = Files.walk(store)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        byte[] bytes = Files.readAllBytes(file);
        int at = new String(bytes, StandardCharsets.ISO_8859_1).indexOf(TieredNode.value(4));
        if (at >= 0) {
          bytes[at] ^= 16;
          Files.write(file, bytes);
          flipped++;
        }
      }
    }

    node.start();

    assertThat(flipped).isPositive();
    assertThat(node.read("orders", 0)).isEqualTo(numbers(0, 12));
  }

  private void awaitUnavailable(int first, int last) {
    soon()
        .until(() -> node.losses().contains("UNAVAILABLE offsets %d to %d".formatted(first, last)));
  }

  @Test
  void what_the_backup_lacks_stops_consumers_until_it_is_accepted() throws Exception {
    createLocal("orders", "delete");
    node.write("orders", 0, 4);
    node.feature(BackupAgent.class).close();
    node.write("orders", 4, 9);
    node.stop();
    Loss.INNER_SEGMENT.strike(folder("orders"));

    for (int start = 0; start < 2; start++) {
      node.start();
      assertThatThrownBy(() -> node.read("orders", 0)).hasMessageContaining("fetching offset 4");
      awaitUnavailable(4, 5);
      point();
      node.stop();
    }
    node.start();
    awaitUnavailable(4, 5);
    assertThat(node.giveUp("orders")).containsExactly(new OffsetRange(4, 6));
    assertThat(node.read("orders", 0)).containsExactly(0, 1, 2, 3, 6, 7, 8);
    assertThat(node.losses()).isEmpty();
  }

  /** Each topic's copy ends at another batch of the segment that is lost. */
  @Test
  void records_that_come_back_without_their_abort_marker_stay_hidden() throws Exception {
    List<String> topics = List.of("one", "two");
    List<KafkaProducer<String, String>> producers = new ArrayList<>();
    for (String topic : topics) {
      createLocal(topic, "delete");
      node.write(topic, 0, 3);
      KafkaProducer<String, String> producer = node.producer(Map.of("transactional.id", topic));
      producers.add(producer);
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(topic, TieredNode.value(666))).get();
    }
    producers.get(1).abortTransaction();
    soon().until(() -> node.offsets("two").stable() == 5);
    node.feature(BackupAgent.class).close();
    producers.get(0).abortTransaction();
    for (String topic : topics) {
      soon().until(() -> node.offsets(topic).stable() == 5);
      node.write(topic, 5, 9);
      try (KafkaProducer<String, String> producer = producers.remove(0)) {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(topic, TieredNode.value(9))).get();
        producer.commitTransaction();
      }
      soon().until(() -> node.offsets(topic).stable() == 11);
    }
    node.stop();
    for (String topic : topics) {
      Loss.INNER_SEGMENT.strike(folder(topic));
    }

    node.start();

    awaitUnavailable(5, 6);
    node.giveUp("two");
    assertThat(node.read("two", 0)).containsExactly(0, 1, 2, 7, 8, 9);
    awaitUnavailable(4, 6);
    assertThatThrownBy(() -> node.partition("one").read(3, 1, ReadUpTo.LAST_STABLE_OFFSET))
        .isInstanceOf(LostOffsetsException.class);
  }

  @Test
  void an_earlier_loss_in_the_copy_of_a_table_does_not_pass_for_compaction() throws Exception {
    createLocal("orders", "compact");
    node.feature(BackupAgent.class).close();
    try (KafkaProducer<String, String> producer = node.producer(Map.of())) {
      for (int i : numbers(0, 12)) {
        producer.send(new ProducerRecord<>("orders", "key" + i, TieredNode.value(i))).get();
      }
    }
    node.stop();
    Files.delete(folder("orders").resolve("00000000000000000003.log"));
    node.start();
    awaitUnavailable(3, 5);
    point();
    node.stop();
    Loss.DIRECTORY.strike(folder("orders"));

    node.start();

    awaitUnavailable(3, 5);
    node.giveUp("orders");
    assertThat(node.table("orders")).hasSize(9);
  }

  @Test
  void a_log_that_has_restarted_and_expired_since_does_not_wait_for_the_store() throws Exception {
    createLocal("orders", "delete");
    node.stop();
    Loss.DIRECTORY.strike(folder("orders"));
    loseCheckpointsOf("orders");
    node.start();
    node.write("orders", 0, 5);
    node.partition("orders").log().dropSegmentsBelow(5);
    node.stop();
    Files.move(store, directory.resolve("unmounted"));

    node.start();

    assertThat(node.partition("orders").isStillLeader()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_log_that_is_lost_with_its_checkpoints_continues_after_the_backup(boolean waits)
      throws Exception {
    createLocal("orders", "delete");
    node.write("orders", 0, 12);
    node.admin.deleteRecords(Map.of(ORDERS, RecordsToDelete.beforeOffset(4))).all().get();
    node.stop();
    Loss.DIRECTORY.strike(folder("orders"));
    loseCheckpointsOf("orders");
    Path away = Files.move(store, directory.resolve("unmounted"));

    node.start();

    soon().until(() -> node.losses().toString().contains("UNAVAILABLE any records from offset 0"));
    assertThat(node.partition("orders").isStillLeader()).isFalse();
    if (waits) {
      Files.move(away, store);
      assertThat(node.write("orders", 12, 13)).isEqualTo(12);
      assertThat(node.read("orders", 4)).isEqualTo(numbers(4, 13));
      assertThat(node.offsets("orders").start()).isEqualTo(4);
      assertThat(node.losses()).singleElement().asString().contains("continues at offset 12");
    } else {
      node.giveUp("orders");
      assertThat(node.write("orders", 0, 1)).isZero();
    }
  }

  /** The original and a file copy write other records at the offsets from 3 on, in one epoch. */
  private void divergeFromTheBackup(int end) throws Exception {
    createLocal("orders", "delete");
    node.write("orders", 0, 3);
    node.stop();
    Path copy = directory.resolve("copy");
    TieredNode.copy(node.data, copy);
    node.start();
    node.write("orders", 103, 100 + end);
    node.stop();
    Utils.delete(node.data.toFile());
    Files.move(copy, node.data);
    node.start();
    node.write("orders", 3, 12);
    node.stop();
  }

  private void takeOver() throws IOException {
    try (Archive archive =
        Archive.of(Map.of("tidelog.backup.location", store.toUri().toString()), new NioDisk())) {
      new Ownership(Ownership.Use.BACKUP, archive.location(), new NioDisk(), List.of(node.data))
          .takeOver(archive.head().orElseThrow().point().claim());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_backup_with_other_records_is_not_used(boolean takesOver) throws Exception {
    divergeFromTheBackup(12);
    Loss.INNER_SEGMENT.strike(folder("orders"));
    if (takesOver) {
      takeOver();
    }

    node.start();

    awaitUnavailable(3, 5);
    node.giveUp("orders");
    assertThat(node.read("orders", 0)).containsExactly(0, 1, 2, 6, 7, 8, 9, 10, 11);
  }

  @Test
  void a_backup_that_may_have_other_records_is_not_used_either() throws Exception {
    divergeFromTheBackup(6);
    Loss.INNER_SEGMENT.strike(folder("orders"));
    takeOver();

    node.start();

    soon().until(() -> node.losses().equals(List.of("UNAVAILABLE offsets 3 to 5")));
    point(); // It is this node's own, and its copy ends before those offsets.
    node.restart();
    soon().until(() -> LogHealing.of(node.log("orders")).isFinalAt(3));
    node.giveUp("orders");
    assertThat(node.read("orders", 0)).containsExactly(0, 1, 2, 6, 7, 8, 9, 10, 11);
  }

  @Test
  void a_copy_of_a_node_heals_what_it_shares_with_the_backup() throws Exception {
    createLocal("orders", "delete");
    node.write("orders", 0, 12);
    node.stop();
    TieredNode.copy(Files.move(node.data, directory.resolve("original")), node.data);
    Loss.INNER_SEGMENT.strike(folder("orders"));

    node.start();

    assertThat(node.read("orders", 0)).isEqualTo(numbers(0, 12));
  }

  @ParameterizedTest
  @EnumSource(names = {"BIT", "INNER_SEGMENT"})
  void the_remote_store_supplies_what_was_uploaded(Loss loss) throws Exception {
    node.create("orders", "local.retention.ms", "-2");
    node.feature(BackupAgent.class).close();
    node.write("orders", 0, 12);
    node.until(() -> node.probe().segments("orders", 0).size() == 3);
    node.stop();
    loss.strike(folder("orders"));

    node.start();

    assertThat(node.read("orders", 0)).isEqualTo(numbers(0, 12));
    assertThat(node.losses()).isEmpty();
  }

  @Test
  void no_upload_passes_a_lost_first_segment_that_the_backup_has() throws Exception {
    node.create("orders");
    node.write("orders", 0, 6);
    node.tierAll("orders");
    point();
    Path unmounted = Files.move(node.bucket, directory.resolve("unmounted"));
    Files.createFile(node.bucket);
    node.write("orders", 6, 15);
    point();
    node.stop();
    Loss.FIRST_SEGMENT.strike(folder("orders"));
    Files.delete(node.bucket);
    Files.move(unmounted, node.bucket);
    // An object without a manifest holds up the listing that confirms the gap.
    String name = "%020d-%s.log".formatted(6, new Uuid(1, 2));
    Path stray = Files.createFile(node.objects("orders", ".log").get(0).resolveSibling(name));

    LateBackup.startNode(node);
    node.probe().runNow().get();
    Files.delete(stray);
    node.tierAll("orders");

    assertThat(node.read("orders", 0)).isEqualTo(numbers(0, 15));
    assertThat(node.losses()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"FIRST_SEGMENT", "DIRECTORY"})
  void a_tiered_log_takes_from_the_backup_what_was_not_uploaded(Loss loss) throws Exception {
    node.create("orders");
    node.write("orders", 0, 6);
    node.tierAll("orders");
    node.alter(
        ConfigResource.Type.TOPIC,
        "orders",
        "remote.log.copy.disable",
        "true",
        "local.retention.ms",
        "-2");
    node.write("orders", 6, 12);
    node.stop();
    loss.strike(folder("orders"));

    node.start();

    assertThat(node.read("orders", 0)).isEqualTo(numbers(0, 12));
    assertThat(node.offsets("orders").localStart()).isEqualTo(6);
    assertThat(node.write("orders", 12, 13)).isEqualTo(12);
    assertThat(node.losses()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"page-cache", "fsync"})
  void a_lost_tail_waits_for_no_store_and_is_a_finding_only_if_it_was_flushed(String durability)
      throws Exception {
    node.create("orders", "remote.storage.enable", "false", "tidelog.durability", durability);
    node.write("orders", 0, 3);
    node.feature(BackupAgent.class).close();
    node.write("orders", 3, 5);
    node.stop();
    Files.write(folder("orders").resolve("00000000000000000003.log"), new byte[4096]);
    Files.delete(node.data.resolve(".kafka_cleanshutdown"));
    Files.writeString(node.data.resolve("recovery-point-offset-checkpoint"), "0\n1\norders 0 3\n");
    if (durability.equals("fsync")) { // A crash leaves this file.
      Files.writeString(node.data.resolve("fsync-topics"), "orders\n");
    }
    Files.move(store, directory.resolve("unmounted"));

    node.start();
    assertThat(node.write("orders", 5, 6)).isEqualTo(3);
    assertThat(node.read("orders", 0)).containsExactly(0, 1, 2, 5);
    assertThat(node.losses()).hasSize(durability.equals("fsync") ? 1 : 0);
  }
}
