package io.tidelog.cli.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordBatchWriter;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.StoreSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What repair and verify print when one segment is missing and another has a corrupt batch. */
class LostRecordsOutputTest {
  @TempDir Path temporary;
  private Path data;

  /** Three segments of ten batches of 100 records; offsets 500 to 599 and 1000 to 1999 are lost. */
  @BeforeEach
  void writeAndDamage() throws IOException {
    data = Files.createDirectories(temporary.resolve("data"));
    int batchBytes = batch().remaining();
    LogSettings log =
        LogSettings.of(
            Map.of("segment.bytes", Integer.toString(10 * batchBytes), "retention.ms", "-1"));
    try (LogStore store =
        LogStore.open(data, StoreSettings.of(topic -> log, 300_000, 300_000, 60_000, 1))) {
      PartitionLog orders = store.create(new TopicPartition("orders", 0), new TopicId(1, 2), log);
      for (int i = 0; i < 30; i++) {
        orders.append(batch(), 0, AppendSource.CLIENT);
      }
    }
    Path partition = data.resolve("orders-0");
    for (String suffix : List.of(".log", ".index", ".timeindex")) {
      Files.delete(SegmentFiles.path(partition, 1000, suffix));
    }
    Path first = SegmentFiles.path(partition, 0, ".log");
    byte[] bytes = Files.readAllBytes(first);
    ByteBuffer.wrap(bytes).putInt(5 * batchBytes + 200, 0xdeadbeef);
    Files.write(first, bytes);
  }

  private static ByteBuffer batch() {
    try (KafkaCodecs codecs = KafkaCodecs.create()) {
      RecordBatchWriter writer = new RecordBatchWriter(codecs).begin();
      for (int i = 0; i < 100; i++) {
        writer.append(1_700_000_000_000L, null, ByteBuffer.allocate(1100));
      }
      RecordBatch batch = writer.finish();
      return ByteBuffer.allocate(batch.sizeBytes())
          .put(batch.buffer().slice(batch.position(), batch.sizeBytes()))
          .flip();
    }
  }

  @Test
  void the_plan_lists_every_step_and_offset_of_the_repair() {
    List<String> plan = CommandRun.of("repair", data.toString()).lines();
    List<String> run = CommandRun.of("repair", "--apply", data.toString()).lines();

    assertThat(plan.subList(0, plan.size() - 1))
        .map(line -> line.replaceFirst("^would ", "does "))
        .isEqualTo(run.subList(0, run.size() - 1));
    assertThat(plan)
        .filteredOn(line -> line.contains("lostOffsets="))
        .map(line -> line.replaceFirst(".* lostOffsets=(.*) what=.*", "$1"))
        .containsExactly("500 to 599", "1000 to 1999");
    assertThat(plan).last().asString().contains(" lostRecords=1100 ");
    assertThat(run).last().asString().startsWith("sound ").endsWith(" lostRecords=1100");
  }

  @Test
  void on_a_terminal_the_plan_is_a_table_that_ends_with_the_total() {
    CommandRun plan = CommandRun.onTerminal("repair", data.toString());

    assertThat(plan.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(plan.lines().get(1)).matches("FILE +ACTION");
    assertThat(plan.lines().get(2).indexOf("remove corrupt bytes"))
        .isEqualTo(plan.lines().get(1).indexOf("ACTION"));
    assertThat(plan.lines())
        .endsWith(
            "PARTITION  RECORDS  LOST OFFSETS",
            "orders-0     1,100  500 to 599, 1000 to 1999",
            "Total: 1,100 records would be lost.");
    assertThat(CommandRun.onTerminal("repair", "--apply", data.toString()).lines())
        .contains(data + " is valid.")
        .endsWith("Total: 1,100 records lost.");
    assertThat(CommandRun.onTerminal("repair", data.toString()).lines())
        .containsExactly(data + " is valid and needs no repair.");
  }

  @Test
  void a_loss_that_no_checkpoint_shows_is_reported_as_unknown() throws IOException {
    Files.delete(data.resolve("recovery-point-offset-checkpoint"));
    Files.delete(data.resolve("replication-offset-checkpoint"));
    Path last = SegmentFiles.path(data.resolve("orders-0"), 2000, ".log");
    Files.write(last, Arrays.copyOf(Files.readAllBytes(last), (int) Files.size(last) - 100));

    assertThat(CommandRun.onTerminal("repair", data.toString()).lines())
        .endsWith("Total: 1,100 records and an unknown number more would be lost.");
    assertThat(CommandRun.of("repair", data.toString()).out()).contains(" unknownLoss ");
  }

  @Test
  void verify_lists_the_ranges_and_the_number_of_records_that_repair_gave_up() {
    CommandRun.of("repair", "--apply", data.toString());

    CommandRun verify = CommandRun.of("verify", data.toString());

    assertThat(verify.exitCode()).isEqualTo(ExitCode.OK);
    assertThat(verify.out())
        .contains("offsets 500 to 599 (100 records)", "offsets 1000 to 1999 (1,000 records)");
    assertThat(verify.lines()).last().asString().endsWith("earlier repairs gave up 1,100 records");
    assertThat(CommandRun.of("verify", "--json", data.toString()).out())
        .contains("\"recordsGivenUp\":1100");
  }
}
