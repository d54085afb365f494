package io.tidelog.cli.dump;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.storage.checkpoint.SideFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class DumpShowsSideFilesTest {
  @TempDir Path directory;

  private CommandRun dump(String name, String contents) throws IOException {
    Path file = Files.writeString(directory.resolve(name), contents);
    return CommandRun.of("dump", file.toString());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "recovery-point-offset-checkpoint",
        "log-start-offset-checkpoint",
        "replication-offset-checkpoint",
        "cleaner-offset-checkpoint"
      })
  void offset_checkpoints(String name) throws IOException {
    CommandRun run = dump(name, "0\n2\norders 0 17\n__consumer_offsets 49 0\n");

    assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
    assertThat(run.lines().subList(1, 3))
        .containsExactly(
            "offset topic=orders partition=0 offset=17",
            "offset topic=__consumer_offsets partition=49 offset=0");
  }

  @Test
  void the_summary_of_a_segment() throws IOException {
    byte[] bytes = ByteBuffer.allocate(36).putInt(70_000).putInt(1).putLong(42).array();
    Path file = Files.write(directory.resolve("00000000000000000000.summary"), bytes);

    assertThat(CommandRun.of("dump", file.toString()).lines())
        .contains("segmentSummary logBytes=70000 maxTimestampMs=42 confirmsTxnIndex");
  }

  @Test
  void leader_epochs() throws IOException {
    assertThat(dump("leader-epoch-checkpoint", "0\n2\n0 0\n4 120\n").lines().subList(1, 3))
        .containsExactly("epoch epoch=0 startOffset=0", "epoch epoch=4 startOffset=120");
  }

  @Test
  void topic_id_of_a_partition() throws IOException {
    assertThat(
            dump("partition.metadata", "version: 0\ntopic_id: 4pV1dYEyQ4WJbKl1AQAAQg")
                .lines()
                .get(1))
        .isEqualTo("topic topicId=4pV1dYEyQ4WJbKl1AQAAQg");
  }

  @Test
  void owner_of_a_data_directory() throws IOException {
    assertThat(
            dump(
                    "meta.properties",
                    "version=1\ncluster.id=c1\nnode.id=7\ndirectory.id=4pV1dYEyQ4WJbKl1AQAAQg\n")
                .lines()
                .get(1))
        .isEqualTo("owner clusterId=c1 nodeId=7 directoryId=4pV1dYEyQ4WJbKl1AQAAQg");
  }

  @Test
  void the_meta_properties_of_a_zookeeper_broker_are_valid() throws IOException {
    CommandRun run = dump("meta.properties", "version=0\nbroker.id=3\ncluster.id=c1\n");

    assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
    assertThat(run.lines().get(1)).isEqualTo("owner clusterId=c1 nodeId=3 zooKeeper");
  }

  @Test
  void lost_offsets() throws IOException {
    assertThat(dump("lost-offsets-checkpoint", "0\n1\n10 20\n").lines().get(1))
        .isEqualTo("lost firstOffset=10 lastOffset=19");
  }

  @Test
  void clean_shutdown_marker() throws IOException {
    assertThat(dump(".kafka_cleanshutdown", "{\"version\":0,\"brokerEpoch\":12}").lines().get(1))
        .isEqualTo("cleanStop brokerEpoch=12");
  }

  @Test
  void a_malformed_line_is_named_with_what_was_expected() throws IOException {
    CommandRun run = dump("recovery-point-offset-checkpoint", "0\n1\norders 0 minus\n");

    assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(run.lines().get(1))
        .contains("line 3: found \"orders 0 minus\", expected topic, partition and offset");
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void a_pipe_and_a_link_that_leads_nowhere_are_named() throws Exception {
    Path pipe = directory.resolve("00000000000000000000.log");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    Path link = Files.createSymbolicLink(directory.resolve("leader-epoch-checkpoint"), pipe);
    Files.createSymbolicLink(
        directory.resolve("00000000000000000000.index"), directory.resolve("gone"));
    for (Path file : List.of(pipe, link)) {
      CommandRun run = CommandRun.of("dump", file.toString());
      assertThat(run.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
      assertThat(run.err()).contains(file + " is a pipe");
    }
    CommandRun run =
        CommandRun.of("dump", directory.resolve("00000000000000000000.index").toString());
    assertThat(run.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
    assertThat(run.err()).contains("is a broken symbolic link");
  }

  @Test
  void files_that_cannot_be_shown_are_refused_before_anything_is_shown() throws IOException {
    Path sound = Files.writeString(directory.resolve("leader-epoch-checkpoint"), "0\n0\n");
    Path other = Files.writeString(directory.resolve("notes.txt"), "hello");

    CommandRun unknown = CommandRun.of("dump", sound.toString(), other.toString());
    CommandRun folder = CommandRun.of("dump", directory.toString());
    CommandRun missing = CommandRun.of("dump", directory.resolve("x.log").toString());
    CommandRun nothing = CommandRun.of("dump");

    assertThat(unknown.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(unknown.out()).isEmpty();
    assertThat(unknown.err()).contains(other + ": unknown file type");
    assertThat(folder.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(folder.err()).contains(directory + " is a directory");
    assertThat(missing.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
    assertThat(missing.err()).contains("x.log does not exist");
    assertThat(nothing.exitCode()).isEqualTo(ExitCode.USAGE);
  }

  @Test
  void producer_snapshots() throws IOException {
    ByteBuffer snapshot =
        ByteBuffer.allocate(56)
            .putShort((short) 1)
            .putInt(0)
            .putInt(1)
            .putLong(4711)
            .putShort((short) 2)
            .putInt(19)
            .putLong(119)
            .putInt(9)
            .putLong(1_700_000_000_000L)
            .putInt(-1)
            .putLong(-1);
    CRC32C crc = new CRC32C();
    crc.update(snapshot.array(), 6, 50);
    snapshot.putInt(2, (int) crc.getValue());
    Path file = directory.resolve("00000000000000000120.snapshot");

    CommandRun run = CommandRun.of("dump", Files.write(file, snapshot.array()).toString());

    assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
    assertThat(run.lines().subList(1, run.lines().size()))
        .containsExactly(
            "producer producerId=4711 producerEpoch=2 lastSequence=19 lastOffset=119 offsetDelta=9"
                + " lastTimestamp=2023-11-14T22:13:20Z coordinatorEpoch=-1");

    snapshot.put(20, (byte) 1);
    CommandRun damaged = CommandRun.of("dump", Files.write(file, snapshot.array()).toString());

    assertThat(damaged.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(damaged.lines().get(1)).contains(file + " at byte 2: found CRC 0x");
  }

  @Test
  void aborted_transactions() throws IOException {
    ByteBuffer entry =
        ByteBuffer.allocate(34).putShort((short) 0).putLong(7).putLong(10).putLong(20).putLong(15);
    Path file = directory.resolve("00000000000000000000.txnindex");

    CommandRun run = CommandRun.of("dump", Files.write(file, entry.array()).toString());

    assertThat(run.lines().get(1))
        .isEqualTo(
            "aborted position=0 producerId=7 firstOffset=10 lastOffset=20 lastStableOffset=15");
  }

  @ParameterizedTest
  @EnumSource
  void every_file_of_offset_ranges_is_shown(SideFile file) throws IOException {
    String kind = file.name().toLowerCase(Locale.ROOT);
    assertThat(dump(file.fileName(), "0\n2\n10 20\n30 9223372036854775807\n").lines().subList(1, 3))
        .containsExactly(
            kind + " firstOffset=10 lastOffset=19", kind + " firstOffset=30 endUnknown");
    assertThat(dump(file.fileName(), "0\n1\n20 x\n").exitCode()).isEqualTo(ExitCode.FAILED);
  }
}
