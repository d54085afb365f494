package io.tidelog.tiered;

import static org.apache.kafka.common.config.ConfigResource.Type.BROKER;
import static org.apache.kafka.common.config.ConfigResource.Type.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tidelog.metrics.RemoteProbe;
import io.tidelog.replica.RemoteTier;
import io.tidelog.storage.checkpoint.TieredMarker;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tiered storage on a single node, as Kafka's clients see it. */
class TieredNodeTest {
  @TempDir static Path directory;
  private static TieredNode node;

  @BeforeAll
  static void start() throws Exception {
    node = new TieredNode(directory);
  }

  @AfterAll
  static void stop() throws IOException {
    node.close();
  }

  private static List<Integer> numbers(int from, int to) {
    return IntStream.range(from, to).boxed().toList();
  }

  private static void tiered(String topic, int records, String... configs) throws Exception {
    node.create(topic, configs);
    node.write(topic, 0, records);
    node.tierAll(topic);
  }

  private static RemoteProbe.Uploads uploads(String topic) {
    return node.probe().uploads().stream()
        .filter(each -> each.topic().equals(topic))
        .findFirst()
        .orElseThrow();
  }

  /** In place: the node may be syncing the file, and closes a partition whose file has shrunk. */
  private static void flipBit(Path file, int position) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[position] ^= 1;
    Files.write(file, bytes, StandardOpenOption.WRITE);
  }

  @Test
  void remote_records_are_read_and_found_by_time_also_after_a_restart() throws Exception {
    tiered("plain", 10);
    node.alter(TOPIC, "plain", "local.retention.ms", "-2");
    node.write("plain", 10, 12);
    node.close();
    Path cache = Files.createDirectories(node.data.resolve("remote-log-index-cache"));
    Files.writeString(cache.resolve("left-by-a-crash.tmp"), "x");
    node.start();

    assertThat(node.read("plain", 0)).isEqualTo(numbers(0, 12));
    assertThat(node.read("plain", 4)).isEqualTo(numbers(4, 12));
    assertThat(node.list("plain", OffsetSpec.earliest())).isZero();
    assertThat(node.list("plain", OffsetSpec.earliestLocal())).isEqualTo(10);
    assertThat(node.list("plain", OffsetSpec.latestTiered())).isEqualTo(9);
    assertThat(node.list("plain", OffsetSpec.earliestPendingUpload())).isEqualTo(10);
    assertThat(node.list("plain", OffsetSpec.forTimestamp(node.firstMs + 5))).isEqualTo(5);
    assertThat(node.list("plain", OffsetSpec.forTimestamp(node.firstMs + 11))).isEqualTo(11);
    assertThat(node.list("plain", OffsetSpec.forTimestamp(node.firstMs + 12))).isEqualTo(-1);
    assertThat(node.probe().counters().get("plain").fetchBytes.sum()).isPositive();
  }

  @Test
  void a_read_that_outlives_its_topic_leaves_no_counters() throws Exception {
    tiered("gone", 4);
    PartitionLog log = node.log("gone");
    node.admin.deleteTopics(List.of("gone")).all().get();

    ((RemoteTier) node.probe())
        .read(log, 0, 1, ReadUpTo.LOG_END)
        .handle((slice, failure) -> slice)
        .get();

    assertThat(node.probe().counters()).doesNotContainKey("gone");
  }

  @Test
  void an_abort_in_a_later_remote_or_local_segment_hides_remote_records() throws Exception {
    node.create("txn");
    try (KafkaProducer<String, String> producer = node.producer(Map.of("transactional.id", "t"))) {
      producer.initTransactions();
      for (int first = 0; first < 24; first += 8) {
        producer.beginTransaction();
        for (int i = first; i < first + 8; i++) {
          producer.send(new ProducerRecord<>("txn", TieredNode.value(i))).get();
        }
        if (first == 8) {
          producer.commitTransaction();
          continue;
        }
        if (first == 16) { // Keeps the last marker local.
          node.alter(TOPIC, "txn", "local.retention.ms", "-2", "local.retention.bytes", "1");
        }
        producer.abortTransaction();
      }
    }
    node.until(() -> node.offsets("txn").localStart() > 20);

    assertThat(node.offsets("txn").localStart()).isLessThan(node.offsets("txn").end());
    assertThat(node.read("txn", 0)).isEqualTo(numbers(8, 16));
  }

  @Test
  void a_rebuilt_transaction_index_has_the_abort_of_remote_records() throws Exception {
    node.create("rebuilt");
    try (KafkaProducer<String, String> producer = node.producer(Map.of("transactional.id", "r"))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("rebuilt", TieredNode.value(1))).get();
      node.write("rebuilt", 10, 13);
      node.alter(TOPIC, "rebuilt", "local.retention.ms", "-2", "local.retention.bytes", "1");
      producer.abortTransaction();
    }
    node.until(() -> node.offsets("rebuilt").localStart() == 3);
    node.close();
    Files.delete(node.data.resolve("rebuilt-0").resolve("%020d.txnindex".formatted(3)));
    node.start();

    assertThat(node.read("rebuilt", 0)).isEqualTo(numbers(10, 13));
  }

  @Test
  void total_retention_counts_records_that_are_both_local_and_remote_once() throws Exception {
    node.create("sized", "local.retention.ms", "-2", "local.retention.bytes", "2500");
    node.write("sized", 0, 18);
    node.until(
        () -> node.offsets("sized").localStart() == 6 && node.objects("sized", ".log").size() == 5);
    long segmentBytes = Files.size(node.objects("sized", ".log").get(0));

    node.alter(TOPIC, "sized", "retention.bytes", Long.toString(5 * segmentBytes));
    node.until(() -> node.objects("sized", ".log").size() < 5);

    assertThat(node.list("sized", OffsetSpec.earliest())).isEqualTo(3);
    assertThat(node.read("sized", 3)).isEqualTo(numbers(3, 18));
  }

  @Test
  void deleted_records_stay_deleted_and_their_objects_go() throws Exception {
    tiered("trimmed", 9);
    node.admin
        .deleteRecords(Map.of(new TopicPartition("trimmed", 0), RecordsToDelete.beforeOffset(4)))
        .all()
        .get();
    node.until(() -> node.objects("trimmed", ".log").size() == 2);
    node.close();
    node.start();

    assertThat(node.list("trimmed", OffsetSpec.earliest())).isEqualTo(4);
    assertThat(node.list("trimmed", OffsetSpec.forTimestamp(0))).isEqualTo(4);
    assertThat(node.read("trimmed", 4)).isEqualTo(numbers(4, 9));

    node.admin.deleteTopics(List.of("trimmed")).all().get();
    node.until(() -> node.objects("trimmed", "").isEmpty());
  }

  @Test
  void without_copying_remote_records_stay_readable_and_turning_it_off_deletes_them()
      throws Exception {
    tiered("off", 6);
    node.alter(TOPIC, "off", "remote.log.copy.disable", "true", "local.retention.ms", "-2");
    node.write("off", 6, 14);
    node.probe().runNow().get();
    assertThat(node.objects("off", ".log")).hasSize(2);
    assertThat(node.read("off", 0)).isEqualTo(numbers(0, 14));

    node.alter(
        TOPIC, "off", "remote.storage.enable", "false", "remote.log.delete.on.disable", "true");
    await().until(() -> node.offsets("off").start() == 6); // Without a round.
    node.until(() -> node.objects("off", "").isEmpty());
    assertThat(node.data.resolve("off-0").resolve(TieredMarker.FILE_NAME)).doesNotExist();
    assertThat(node.list("off", OffsetSpec.earliest())).isEqualTo(6);
    assertThat(node.read("off", 6)).isEqualTo(numbers(6, 14));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_log_that_lost_its_directory_continues_after_the_remote_one(boolean losesCheckpoints)
      throws Exception {
    String topic = "lost" + losesCheckpoints;
    tiered(topic, 8);
    List<Path> objects = node.objects(topic, "");
    node.close();
    Utils.delete(node.data.resolve(topic + "-0").toFile());
    for (String name :
        losesCheckpoints ? List.of("recovery-point", "replication") : List.<String>of()) {
      Files.writeString(node.data.resolve(name + "-offset-checkpoint"), "0\n0\n");
    }
    node.start();

    assertThat(node.write(topic, 8, 10)).isEqualTo(9);
    node.tierAll(topic);
    assertThat(node.read(topic, 0)).isEqualTo(numbers(0, 10));
    assertThat(node.objects(topic, "")).containsAll(objects);
    assertThat(LogLosses.of(node.partition(topic).log()).skipped()).isEmpty();
  }

  @Test
  void offsets_that_are_neither_local_nor_remote_stay_lost_until_they_are_given_up()
      throws Exception {
    tiered("gap", 6);
    node.alter(TOPIC, "gap", "remote.log.copy.disable", "true", "local.retention.ms", "-2");
    node.write("gap", 6, 13);
    node.close();
    for (String suffix : List.of("log", "index", "timeindex")) {
      Files.delete(node.data.resolve("gap-0").resolve("%020d.%s".formatted(6, suffix)));
    }
    node.start();
    node.until(() -> LogHealing.of(node.log("gap")).isMissing(6));
    node.restart();
    node.until(() -> LogHealing.of(node.log("gap")).isFinalAt(6));

    assertThat(node.giveUp("gap")).containsExactly(new OffsetRange(6, 9));
    assertThat(node.read("gap", 0)).hasSize(10);
  }

  @Test
  void local_retention_applies_to_a_topic_that_keeps_all_records() throws Exception {
    node.create("eternal", "cleanup.policy", "", "retention.ms", "1");
    node.write("eternal", 0, 6);

    node.tierAll("eternal");

    assertThat(node.read("eternal", 0)).isEqualTo(numbers(0, 6));
  }

  @Test
  void lost_leader_epochs_come_back_from_the_store() throws Exception {
    tiered("epochs", 6);
    node.alter(TOPIC, "epochs", "local.retention.ms", "-2");
    node.write("epochs", 6, 7);
    node.close();
    Files.delete(node.data.resolve("epochs-0").resolve("leader-epoch-checkpoint"));
    node.start();

    assertThat(node.read("epochs", 0)).isEqualTo(numbers(0, 7));
  }

  @Test
  void a_corrupt_segment_is_reported_and_neither_uploaded_nor_deleted() throws Exception {
    node.create("corrupt", "remote.log.copy.disable", "true", "local.retention.ms", "-2");
    node.write("corrupt", 0, 8);
    flipBit(node.data.resolve("corrupt-0").resolve("%020d.log".formatted(3)), 100);
    node.alter(TOPIC, "corrupt", "remote.log.copy.disable", "false", "local.retention.ms", "1");
    node.until(
        () -> uploads("corrupt").error() != null && node.offsets("corrupt").localStart() == 3);

    assertThat(uploads("corrupt").error()).contains("%020d.log".formatted(3));
    assertThat(node.objects("corrupt", ".log")).hasSize(1);
  }

  @Test
  void a_missing_or_corrupt_object_fails_only_its_range() throws Exception {
    tiered("holes", 12);
    Files.delete(node.objects("holes", ".log").get(1));
    flipBit(node.objects("holes", ".log").get(1), 100);

    assertThatThrownBy(() -> remote("holes", 3)).hasCauseInstanceOf(IOException.class);
    assertThatThrownBy(() -> remote("holes", 6)).hasCauseInstanceOf(CorruptLogException.class);
    assertThat(remote("holes", 0)).isPositive();
    assertThat(node.read("holes", 9)).isEqualTo(numbers(9, 12));
    assertThat(node.probe().counters().get("holes").fetchErrors.sum()).isEqualTo(2);
  }

  private static int remote(String topic, long offset) throws Exception {
    LogSlice slice =
        node.partition(topic).readRemote(offset, 1 << 20, ReadUpTo.HIGH_WATERMARK).get();
    slice.release();
    return slice.sizeBytes();
  }

  @Test
  void quotas_hold_back_uploads_and_remote_reads_until_they_are_raised() throws Exception {
    String copy = "remote.log.manager.copy.max.bytes.per.second";
    String fetch = "remote.log.manager.fetch.max.bytes.per.second";
    node.alter(BROKER, "", copy, "1", fetch, "1");
    try {
      node.create("slow");
      node.write("slow", 0, 10);
      node.probe().runNow().get();
      assertThat(node.objects("slow", ".log")).hasSizeLessThanOrEqualTo(1);
      assertThat(uploads("slow").copyLagSegments()).isGreaterThanOrEqualTo(2);

      node.alter(BROKER, "", copy, "1000000000");
      node.tierAll("slow");
      assertThat(remote("slow", 0)).isPositive();
      assertThat(remote("slow", 3)).isZero();
    } finally {
      node.alter(BROKER, "", copy, "1000000000", fetch, "1000000000");
    }
    assertThat(node.read("slow", 0)).isEqualTo(numbers(0, 10));
  }

  @Test
  void partitions_that_are_due_together_share_the_upload_quota() throws Exception {
    String copy = "remote.log.manager.copy.max.bytes.per.second";
    List<String> topics = List.of("due0", "due1", "due2", "due3");
    node.alter(BROKER, "", copy, "1");
    try {
      for (String topic : topics) {
        node.create(topic);
        node.write(topic, 0, 7);
      }
      node.probe().runNow().get();

      node.alter(BROKER, "", copy, "2"); // Each of the two rates admits one segment.
      node.probe().runNow().get();

      int uploaded = 0;
      for (String topic : topics) {
        uploaded += node.objects(topic, ".log").size();
      }
      assertThat(uploaded).isLessThanOrEqualTo(2);
    } finally {
      node.alter(BROKER, "", copy, "1000000000");
    }
    topics.forEach(node::tierAll);
  }

  @Test
  void a_store_that_rejects_writes_is_reported_and_costs_no_local_record() throws Exception {
    node.create("blocked", "remote.log.copy.disable", "true", "local.retention.ms", "-2");
    node.write("blocked", 0, 7);
    Path moved = Files.move(node.bucket, directory.resolve("moved"));
    try {
      Files.writeString(node.bucket, "not a directory");
      node.alter(TOPIC, "blocked", "remote.log.copy.disable", "false", "local.retention.ms", "1");
      node.until(() -> uploads("blocked").error() != null && node.probe().storeError() != null);
      node.write("blocked", 7, 10);
      assertThat(node.offsets("blocked").localStart()).isZero();
      assertThat(node.read("blocked", 0)).isEqualTo(numbers(0, 10));
    } finally {
      Files.delete(node.bucket);
      Files.move(moved, node.bucket);
    }
    node.tierAll("blocked");
    assertThat(node.probe().storeError()).isNull();
    assertThat(uploads("blocked").segments()).isEqualTo(4);
    assertThat(node.read("blocked", 0)).isEqualTo(numbers(0, 10));
  }

  @Test
  void a_copy_lag_keeps_the_newest_segments_local() throws Exception {
    node.create(
        "lagging",
        "local.retention.ms",
        "-2",
        "remote.copy.lag.ms",
        "3600000",
        "remote.copy.lag.bytes",
        "1500");
    node.write("lagging", 0, 12);
    node.probe().runNow().get();

    assertThat(node.list("lagging", OffsetSpec.latestTiered())).isEqualTo(5);
  }
}
