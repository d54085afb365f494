package io.tidelog.cli.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordBatchWriter;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code tidelog repair}, line by line. */
class RepairCommandTest {
  private static final long TIME_MS = 1_700_000_000_000L;
  private static final int BATCH_BYTES = 71;

  @TempDir Path temporary;
  private Path data;
  private Path log;

  /** Four batches of one record each. */
  @BeforeEach
  void write() throws IOException {
    data = Files.createDirectories(temporary.resolve("data"));
    log = data.resolve("orders-0/00000000000000000000.log");
    StoreSettings settings =
        StoreSettings.of(topic -> LogSettings.DEFAULTS, 300_000, 300_000, 60_000, 1);
    try (LogStore store = LogStore.open(data, settings)) {
      PartitionLog orders =
          store.create(new TopicPartition("orders", 0), new TopicId(1, 2), LogSettings.DEFAULTS);
      for (String value : List.of("one", "two", "six", "ten")) {
        orders.append(batch(value), 0, AppendSource.CLIENT);
      }
    }
    assertThat(Files.size(log)).isEqualTo(4 * BATCH_BYTES);
  }

  private static ByteBuffer batch(String value) {
    try (KafkaCodecs codecs = KafkaCodecs.create()) {
      RecordBatch batch =
          new RecordBatchWriter(codecs)
              .begin()
              .append(TIME_MS, null, ByteBuffer.wrap(value.getBytes(StandardCharsets.UTF_8)))
              .finish();
      return ByteBuffer.allocate(batch.sizeBytes())
          .put(batch.buffer().slice(batch.position(), batch.sizeBytes()))
          .flip();
    }
  }

  private void flip(int position) throws IOException {
    byte[] bytes = Files.readAllBytes(log);
    bytes[position] ^= 1;
    Files.write(log, bytes);
  }

  @Test
  void a_sound_directory_needs_nothing() {
    CommandRun run = CommandRun.of("repair", data.toString());

    assertThat(run.err()).isEmpty();
    assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
    assertThat(run.lines()).containsExactly("sound directory=" + data);
  }

  @Test
  void the_plan_names_the_lost_offsets_and_changes_nothing() throws IOException {
    flip(BATCH_BYTES + 68);
    byte[] before = Files.readAllBytes(log);

    CommandRun run = CommandRun.of("repair", data.toString());

    assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(run.lines())
        .extracting(line -> line.replaceFirst(" (file|directory)=.*", ""))
        .containsExactly(
            "would step=bracket",
            "would step=note-loss",
            "would step=rebuild-indexes",
            "unchanged");
    assertThat(run.lines().get(0))
        .startsWith(
            "would step=bracket file="
                + log
                + " lostOffsets=1 what=remove corrupt bytes 71 to 142 (batch CRC is 0x")
        .endsWith("; move the later batches to 00000000000000000002.log");
    assertThat(run.lines().get(3))
        .isEqualTo(
            "unchanged directory="
                + data
                + " lostRecords=1 next=add --apply; removed or replaced data is copied to "
                + temporary.resolve("data.quarantine"));
    assertThat(Files.readAllBytes(log)).isEqualTo(before);
    assertThat(temporary.resolve("data.quarantine")).doesNotExist();
  }

  @Test
  void it_warns_of_lost_tombstones_only_where_a_compacted_log_loses_records() throws Exception {
    Path served = temporary.resolve("served");
    try (Broker broker = Broker.start(BrokerSettings.embedded(served))) {
      Map<String, Object> client = Map.of("bootstrap.servers", "127.0.0.1:" + broker.port());
      try (Admin admin = Admin.create(client);
          KafkaProducer<String, String> producer = TestClients.producer(client)) {
        NewTopic table =
            new NewTopic("table", 2, (short) 1).configs(Map.of("cleanup.policy", "compact"));
        admin.createTopics(List.of(table, new NewTopic("events", 1, (short) 1))).all().get();
        for (String topic : List.of("table", "events")) {
          producer.send(new ProducerRecord<>(topic, 0, "key", "value")).get();
          producer.send(new ProducerRecord<>(topic, 0, "key", null)).get();
        }
      }
    }
    for (String partition : List.of("table-0", "events-0")) {
      log = served.resolve(partition).resolve(log.getFileName());
      flip((int) Files.size(log) - 2);
    }
    String warning =
        served.resolve("table-0")
            + " loses records. If its topic is compacted, a deleted key can come back, because its"
            + " tombstone may be lost. Delete such keys again.";

    assertThat(CommandRun.of("repair", served.toString()).err().lines()).containsExactly(warning);
    assertThat(CommandRun.of("repair", "--apply", "--json", served.toString()).err().lines())
        .containsExactly(warning);
    assertThat(CommandRun.of("repair", served.toString()).err()).isEmpty();
  }

  @Test
  void it_warns_of_lost_tombstones_if_the_cleanup_policy_is_unknown() throws IOException {
    flip(BATCH_BYTES + 68);

    assertThat(CommandRun.of("repair", data.toString()).err())
        .contains("orders-0", "a deleted key can come back");
  }

  @Test
  void applied_it_leaves_two_sound_logs_and_the_damaged_bytes() throws IOException {
    flip(BATCH_BYTES + 68);

    CommandRun run = CommandRun.of("repair", "--apply", data.toString());

    assertThat(run.err().lines()).singleElement().asString().contains("deleted key");
    assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
    assertThat(run.lines().get(0)).startsWith("does step=bracket ");
    assertThat(run.lines().get(run.lines().size() - 1)).startsWith("sound directory=");
    assertThat(Files.size(log)).isEqualTo(BATCH_BYTES);
    assertThat(Files.size(data.resolve("orders-0/00000000000000000002.log")))
        .isEqualTo(2 * BATCH_BYTES);
    assertThat(temporary.resolve("data.quarantine/1/orders-0/00000000000000000000.log.71-142"))
        .exists()
        .hasSize(BATCH_BYTES);
    assertThat(CommandRun.of("repair", data.toString()).exitCode()).isEqualTo(ExitCode.OK);
    CommandRun verify = CommandRun.of("verify", data.toString());
    assertThat(verify.exitCode()).as(verify.out()).isEqualTo(ExitCode.OK);
    assertThat(verify.out()).contains("offsets-given-up");
  }

  @Test
  void with_deep_it_tells_of_records_that_break_the_format() throws IOException {
    byte[] bytes = Files.readAllBytes(log);
    bytes[RecordBatch.HEADER_BYTES] = 0x7e; // the length of the first record
    CRC32C crc = new CRC32C();
    crc.update(bytes, RecordBatch.ATTRIBUTES_AT, BATCH_BYTES - RecordBatch.ATTRIBUTES_AT);
    ByteBuffer.wrap(bytes).putInt(RecordBatch.CRC_AT, (int) crc.getValue());
    Files.write(log, bytes);

    assertThat(CommandRun.of("repair", data.toString()).exitCode()).isEqualTo(ExitCode.OK);
    CommandRun deep = CommandRun.of("repair", "--deep", data.toString());
    assertThat(deep.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(deep.lines()).singleElement().asString().startsWith("cannot file=" + log);
  }

  @Test
  void a_header_field_outside_of_the_crc_is_mended_and_nothing_is_lost() throws IOException {
    flip(BATCH_BYTES + RecordBatch.MAGIC_AT);

    assertThat(CommandRun.of("repair", "--json", data.toString()).lines().get(0))
        .isEqualTo(
            "{\"kind\":\"would\",\"step\":\"mend-header\",\"file\":\""
                + log
                + "\",\"what\":\"correct the header of the batch at byte 71:"
                + " magic 3 becomes 2\"}");
    assertThat(CommandRun.of("repair", "--apply", data.toString()).exitCode())
        .isEqualTo(ExitCode.OK);
    assertThat(Files.size(log)).isEqualTo(4 * BATCH_BYTES);
  }

  @Test
  void damaged_metadata_begin_anew_with_the_topics_that_lie_in_any_of_the_directories()
      throws IOException {
    Path served = temporary.resolve("served");
    Broker.start(BrokerSettings.embedded(served)).close();
    Path metadata = served.resolve("__cluster_metadata-0");
    byte[] bytes = Files.readAllBytes(metadata.resolve(log.getFileName()));
    bytes[RecordBatch.CRC_AT] ^= 1;
    Files.write(metadata.resolve(log.getFileName()), bytes);
    String identity = Files.readString(served.resolve("meta.properties"));
    Files.writeString(
        data.resolve("meta.properties"),
        identity.replaceFirst("directory.id=.*", "directory.id=AAAAAAAAAAAAAAAAAAAABw"));

    CommandRun plan = CommandRun.of("repair", served.toString(), data.toString());
    CommandRun run = CommandRun.of("repair", "--apply", served.toString(), data.toString());

    assertThat(plan.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(plan.lines().get(0))
        .startsWith("would step=renew-metadata file=" + metadata + " lostOffsets=0")
        .contains("alone, with configs that keep every record: orders; all topics but");
    assertThat(run.exitCode()).as(run.out()).isEqualTo(ExitCode.OK);
    assertThat(
            temporary
                .resolve("served.quarantine/1/__cluster_metadata-0")
                .resolve(log.getFileName()))
        .hasBinaryContent(bytes);
    try (Broker broker =
        Broker.start(BrokerSettings.embedded(served).with("log.dirs", served + "," + data))) {
      assertThat(CommandRun.of("topics", "list", "--bootstrap", "127.0.0.1:" + broker.port()).out())
          .contains("orders");
    }
  }

  @Test
  void what_nobody_knows_is_told_with_what_to_do() throws IOException {
    Files.delete(data.resolve("orders-0/partition.metadata"));

    CommandRun run = CommandRun.of("repair", "--apply", data.toString());

    assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(run.lines().get(0))
        .startsWith("cannot file=" + data.resolve("orders-0/partition.metadata"))
        .contains("toDo=restore the file");
  }

  @Test
  void wrong_usage_and_a_directory_in_use_change_nothing() throws IOException {
    String none = temporary.resolve("none").toString();
    CommandRun missing = CommandRun.of("repair", none);
    assertThat(missing.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
    assertThat(missing.err())
        .isEqualTo(CommandRun.of("verify", none).err().replace("tidelog verify", "tidelog repair"));
    assertThat(CommandRun.of("repair", log.getParent().toString()).exitCode())
        .isEqualTo(ExitCode.USAGE);
    assertThat(
            CommandRun.of("repair", "--apply", "--quarantine", data + "/q", data.toString())
                .exitCode())
        .isEqualTo(ExitCode.USAGE);
    flip(BATCH_BYTES + 68);
    StoreSettings settings =
        StoreSettings.of(topic -> LogSettings.DEFAULTS, 300_000, 300_000, 60_000, 1);
    try (LogStore store = LogStore.open(data, settings)) {
      assertThat(store.partitions()).hasSize(1);
      CommandRun run = CommandRun.of("repair", "--apply", data.toString());
      assertThat(run.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
      assertThat(run.err()).contains("is locked by another process or by another open store");
      assertThat(CommandRun.of("repair", data.toString()).exitCode())
          .isEqualTo(ExitCode.UNREACHABLE);
    }
  }
}
