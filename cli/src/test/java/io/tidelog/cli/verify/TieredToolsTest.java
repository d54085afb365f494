package io.tidelog.cli.verify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.config.TierSettings;
import io.tidelog.storage.checkpoint.TieredMarker;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The offline tools on a directory whose first segments, of two batches each, are only remote. */
class TieredToolsTest {
  private static final String FIRST = "00000000000000000000";

  @TempDir static Path original;
  @TempDir Path root;
  private Path data;
  private Path store;

  @BeforeAll
  static void tier() throws Exception {
    BrokerSettings settings =
        BrokerSettings.embedded(original.resolve("data"))
            .with(TierSettings.LOCATION, original.resolve("store").toUri().toString())
            .with(TierSettings.METADATA_PARTITIONS, "1")
            .with("transaction.state.log.num.partitions", "1")
            .with("remote.log.manager.task.interval.ms", "20")
            .with("log.initial.task.delay.ms", "0")
            .with("log.retention.check.interval.ms", "20");
    TopicPartition orders = new TopicPartition("orders", 0);
    Map<String, String> configs =
        Map.of(
            "remote.storage.enable", "true",
            "internal.segment.bytes", "2048",
            "local.retention.bytes", "2048",
            "file.delete.delay.ms", "0");
    try (Broker broker = Broker.start(settings);
        Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + broker.port()));
        KafkaProducer<String, String> producer =
            TestClients.producer("127.0.0.1:" + broker.port(), Map.of("transactional.id", "t"))) {
      admin
          .createTopics(List.of(new NewTopic("orders", 1, (short) 1).configs(configs)))
          .all()
          .get();
      producer.initTransactions();
      producer.beginTransaction();
      for (int i = 0; i < 14; i++) {
        producer.send(new ProducerRecord<>("orders", "key-" + i, "x".repeat(800))).get();
        if (i == 2) {
          producer.abortTransaction();
          producer.beginTransaction();
        }
      }
      producer.commitTransaction();
      abortRemoteRecords(admin, producer);
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() ->
              admin
                      .listOffsets(Map.of(orders, OffsetSpec.earliestLocal()))
                      .partitionResult(orders)
                      .get()
                      .offset()
                  >= 11);
    }
  }

  /** The first local segment of "aborted" has only the marker. */
  private static void abortRemoteRecords(Admin admin, KafkaProducer<String, String> producer)
      throws Exception {
    Map<String, String> configs =
        Map.of(
            "remote.storage.enable",
            "true",
            "internal.segment.bytes",
            "1024",
            "local.retention.bytes",
            "1",
            "file.delete.delay.ms",
            "0");
    admin.createTopics(List.of(new NewTopic("aborted", 1, (short) 1).configs(configs))).all().get();
    producer.beginTransaction();
    producer.send(new ProducerRecord<>("aborted", "x".repeat(920))).get();
    producer.abortTransaction();
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> !Files.exists(original.resolve("data/aborted-0/" + FIRST + ".log")));
  }

  @BeforeEach
  void copy() throws IOException {
    try (Stream<Path> files = Files.walk(original)) {
      for (Path file : files.skip(1).toList()) {
        Files.copy(file, root.resolve(original.relativize(file)));
      }
    }
    data = root.resolve("data");
    store = root.resolve("store");
  }

  private CommandRun withStore(String... words) {
    List<String> all = new ArrayList<>(List.of(words));
    all.add("--remote=" + store.toUri());
    return CommandRun.of(all.toArray(String[]::new));
  }

  private Path firstObject(String suffix) throws IOException {
    try (Stream<Path> files = Files.walk(store)) {
      return files
          .filter(file -> store.relativize(file).toString().startsWith("orders-"))
          .filter(file -> file.getFileName().toString().matches(FIRST + ".*" + suffix))
          .findFirst()
          .orElseThrow();
    }
  }

  private static void flip(Path file, int position) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[position] ^= 1;
    Files.write(file, bytes);
  }

  @Test
  void the_missing_local_prefix_is_no_damage_and_repair_keeps_the_log_start() throws IOException {
    Path starts = data.resolve("log-start-offset-checkpoint");
    Path epochs = data.resolve("orders-0/leader-epoch-checkpoint");
    CommandRun verify = CommandRun.of("verify", data.toString());
    assertThat(verify.exitCode()).as(verify.out()).isEqualTo(ExitCode.OK);
    assertThat(verify.out()).doesNotContain("remote-log-index-cache");

    Files.writeString(starts, "corrupt");
    Files.writeString(epochs, "0\n2\n0 0\n7 99\n");
    CommandRun repair = CommandRun.of("repair", "--apply", data.toString());

    assertThat(repair.exitCode()).as(repair.out() + repair.err()).isEqualTo(ExitCode.OK);
    assertThat(Files.readAllLines(starts)).contains("orders 0 0");
    assertThat(Files.readString(epochs)).isEqualTo("0\n1\n0 0\n");
  }

  @Test
  void repair_plans_nothing_for_a_healthy_directory() throws IOException {
    String starts = Files.readString(data.resolve("log-start-offset-checkpoint"));

    CommandRun repair = CommandRun.of("repair", "--apply", "--json", data.toString());

    assertThat(repair.exitCode()).isEqualTo(ExitCode.OK);
    assertThat(repair.out()).doesNotContain("orders-0");
    assertThat(data.resolve("log-start-offset-checkpoint")).hasContent(starts);
  }

  @Test
  void repair_restores_the_abort_of_a_transaction_whose_batches_are_all_remote()
      throws IOException {
    Path index = data.resolve("aborted-0/00000000000000000001.txnindex");
    byte[] entry = Files.readAllBytes(index);
    Files.delete(index);

    CommandRun.of("repair", "--apply", data.toString());

    assertThat(index).hasBinaryContent(entry);
  }

  @Test
  void a_topic_is_still_tiered_after_its_lost_metadata_is_rebuilt() throws IOException {
    try (Stream<Path> files = Files.list(data.resolve("__cluster_metadata-0"))) {
      for (Path file : files.toList()) {
        Files.delete(file);
      }
    }

    CommandRun repair = CommandRun.of("repair", "--apply", data.toString());

    assertThat(withStore("explain", "offset", "orders-0", "5", "--dir=" + data).out())
        .as(repair.out() + repair.err())
        .contains("key-4");
    assertThat(CommandRun.of("explain", "retention", "orders-0", "--dir=" + data).out())
        .contains("tiered local.retention.ms=-1");
  }

  @Test
  void the_marker_alone_shows_that_a_partition_is_tiered() throws IOException {
    Path other = Files.createDirectory(root.resolve("other"));
    Path partition = Files.move(data.resolve("orders-0"), other.resolve("orders-0"));
    Files.writeString(other.resolve("log-start-offset-checkpoint"), "0\n1\norders 0 0\n");
    assertThat(CommandRun.of("verify", other.toString()).out())
        .doesNotContain("offsets-missing", "name-unknown");

    Files.delete(partition.resolve(TieredMarker.FILE_NAME));
    assertThat(CommandRun.of("verify", other.toString()).out()).contains("offsets-missing");
  }

  @Test
  void a_whole_store_is_valid() {
    CommandRun run = withStore("verify", "--deep", data.toString());

    assertThat(run.exitCode()).as(run.out() + run.err()).isEqualTo(ExitCode.OK);
    assertThat(run.out()).containsPattern("Checked [6-9] remote segments").doesNotContain("orphan");
  }

  @Test
  void a_missing_object_and_an_orphan_are_found() throws IOException {
    Path log = firstObject(".log");
    long bytes = Files.size(log);
    Files.move(log, log.resolveSibling(FIRST + "-AAAAAAAAAAAAAAAAAAAAAg.log"));

    CommandRun run = withStore("verify", "--json", data.toString());

    assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(run.lines())
        .anyMatch(line -> line.matches(".*remote-object-missing.*\"lastOffset\":1,.*"))
        .anyMatch(line -> line.matches(".*remote-orphan.*AAAg.log.*"))
        .anyMatch(line -> line.contains("\"orphanBytes\":" + bytes));
  }

  @Test
  void a_deep_check_finds_a_changed_record_and_a_changed_leader_epoch() throws IOException {
    Path log = firstObject(".log");
    flip(log, 100);
    assertThat(withStore("verify", "--deep", data + "/orders-0").out())
        .containsPattern("DAMAGE remote-object-corrupt .* at byte 0, offset 0\\b");
    assertThat(withStore("explain", "offset", "orders-0", "0", "--dir=" + data).out())
        .contains("is=damaged", "Restore the object in the remote store");

    flip(log, 100);
    flip(log, 15);
    assertThat(withStore("verify", "--deep", data.toString()).out())
        .contains("remote-object-corrupt", "as in its manifest");
  }

  @Test
  void offsets_that_the_metadata_lacks_are_damage() throws IOException {
    Files.write(data.resolve("__remote_log_metadata-0/" + FIRST + ".log"), new byte[0]);

    assertThat(withStore("verify", data.toString()).out())
        .containsPattern("DAMAGE remote-offsets-missing .*orders-0 at byte 0, offsets 0 to ");
  }

  @Test
  void dump_lists_and_reads_remote_segments_and_decodes_their_metadata() {
    Path first = data.resolve("orders-0/" + FIRST + ".log");
    assertThat(first).doesNotExist();

    assertThat(withStore("dump", data + "/orders-0").lines().get(0))
        .contains("state=COPY_SEGMENT_FINISHED baseOffset=0 lastOffset=1 ", "file=" + first);
    assertThat(withStore("dump", first.toString()).out()).contains("key-0", "key-1");
    assertThat(withStore("dump", data + "/orders-0/00000000000000000002.txnindex").out())
        .contains("firstOffset=0");
    assertThat(CommandRun.of("dump", data + "/__remote_log_metadata-0/" + FIRST + ".log").out())
        .contains("type=RemoteLogSegmentMetadataRecord", "\"endOffset\":1,")
        .contains("type=RemoteLogSegmentMetadataUpdateRecord");
  }

  @Test
  void explain_reads_a_remote_record_and_an_abort_in_a_later_segment() {
    assertThat(withStore("explain", "offset", "orders-0", "1", "--dir=" + data).out())
        .contains("startOffset=0", " remote ", "the marker at offset 3 aborted", "key-1");
    assertThat(withStore("explain", "offset", "orders-0", "5", "--dir=" + data).out())
        .contains("All consumers receive this record", "key-4");
    assertThat(CommandRun.of("explain", "offset", "orders-0", "1", "--dir=" + data).err())
        .contains("pass --remote or --config");
  }

  @Test
  void explain_retention_goes_by_the_local_limits() {
    assertThat(CommandRun.of("explain", "retention", "orders-0", "--dir=" + data).out())
        .contains("tiered local.retention.ms=604800000", "local.retention.bytes is 2048");
  }
}
