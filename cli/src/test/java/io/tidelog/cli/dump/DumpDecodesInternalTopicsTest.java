package io.tidelog.cli.dump;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.record.ControlType;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.SnapshotHeaderRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.apache.kafka.coordinator.share.generated.ShareSnapshotKey;
import org.apache.kafka.coordinator.share.generated.ShareSnapshotValue;
import org.apache.kafka.coordinator.transaction.generated.TransactionLogKey;
import org.apache.kafka.coordinator.transaction.generated.TransactionLogValue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DumpDecodesInternalTopicsTest {
  private static final String SEGMENT = "/00000000000000000000.log";
  private static final String COMMIT_KEY =
      "{\"group\":\"billing\",\"topic\":\"orders\",\"partition\":3}";

  @TempDir Path data;

  private String write(String name, LogFile log) throws IOException {
    Files.createDirectories(data.resolve(name).getParent());
    return log.writeTo(data.resolve(name)).toString();
  }

  private static LogFile logOf(ByteBuffer key, ByteBuffer value) {
    return new LogFile().batch(writer -> writer.append(0, key, value).finish());
  }

  private static ByteBuffer key(ApiMessage key) {
    return ByteBuffer.wrap(MessageUtil.toCoordinatorTypePrefixedBytes(key));
  }

  private static ByteBuffer value(int version, ApiMessage value) {
    return MessageUtil.toVersionPrefixedByteBuffer((short) version, value);
  }

  private static ByteBuffer commitKey() {
    return key(new OffsetCommitKey().setGroup("billing").setTopic("orders").setPartition(3));
  }

  private static LogFile commit() {
    return logOf(commitKey(), value(3, new OffsetCommitValue().setOffset(4711)));
  }

  private static String record(CommandRun run) {
    assertThat(run.exitCode()).as(run.err()).isEqualTo(ExitCode.OK);
    return run.lines().get(run.lines().size() - 1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "bootstrap.checkpoint",
        "__cluster_metadata-0" + SEGMENT,
        "__cluster_metadata-0/00000000000000000007-0000000001.checkpoint"
      })
  void metadata_and_control_records_are_decoded(String name) throws IOException {
    FeatureLevelRecord feature =
        new FeatureLevelRecord().setName("metadata.version").setFeatureLevel((short) 21);
    ByteBuffer body = MessageUtil.toByteBufferAccessor(feature, (short) 0).buffer();
    ByteBuffer framed = ByteBuffer.allocate(3 + body.remaining());
    framed.put(new byte[] {1, (byte) feature.apiKey(), 0}).put(body).flip();
    ByteBuffer header =
        MessageUtil.toByteBufferAccessor(
                new SnapshotHeaderRecord().setLastContainedLogTimestamp(99), (short) 0)
            .buffer();
    LogFile log =
        new LogFile()
            .batch(writer ->
                writer.control().appendControl(0, ControlType.SNAPSHOT_HEADER, header).finish())
            .batch(writer -> writer.baseOffset(1).append(0, null, framed).finish());

    CommandRun run = CommandRun.of("dump", write(name, log));

    assertThat(record(run))
        .endsWith(
            " type=FeatureLevelRecord version=0"
                + " decodedValue={\"name\":\"metadata.version\",\"featureLevel\":21}");
    assertThat(run.lines().get(2))
        .contains("control=SNAPSHOT_HEADER key=")
        .endsWith("decodedValue={\"version\":0,\"lastContainedLogTimestamp\":99}");
  }

  @Test
  void an_offset_commit_gets_decoded_fields_after_the_raw_ones() throws IOException {
    String file = write("__consumer_offsets-7" + SEGMENT, commit());

    assertThat(record(CommandRun.of("dump", file)))
        .containsSubsequence(" key=", " value=", " type=OffsetCommit version=3 ")
        .contains("decodedKey=" + COMMIT_KEY + " decodedValue={\"offset\":4711,");
    assertThat(record(CommandRun.of("dump", "--json", file)))
        .contains("\"key\":", "\"valueBase64\":")
        .contains("\"decodedKey\":" + COMMIT_KEY + ",\"decodedValue\":{\"offset\":4711,");
    assertThat(record(CommandRun.onTerminal("dump", file)))
        .contains("decodedKey=" + COMMIT_KEY)
        .doesNotContain(" key=", " value=");
  }

  @Test
  void a_tombstone_has_a_decoded_key() throws IOException {
    String file = write("__consumer_offsets-7" + SEGMENT, logOf(commitKey(), null));

    assertThat(record(CommandRun.of("dump", file)))
        .endsWith("type=OffsetCommit decodedKey=" + COMMIT_KEY + " decodedValue=null");
  }

  @Test
  void transaction_state_is_decoded() throws IOException {
    LogFile log =
        logOf(
            key(new TransactionLogKey().setTransactionalId("till")),
            value(0, new TransactionLogValue().setProducerId(77)));

    assertThat(record(CommandRun.of("dump", write("__transaction_state-0" + SEGMENT, log))))
        .contains("type=TransactionLog", "{\"transactionalId\":\"till\"}", "\"producerId\":77");
  }

  @Test
  void share_group_state_is_decoded() throws IOException {
    LogFile log =
        logOf(
            key(new ShareSnapshotKey().setGroupId("workers").setTopicId(new Uuid(1, 2))),
            value(0, new ShareSnapshotValue().setStartOffset(12)));

    assertThat(record(CommandRun.of("dump", write("__share_group_state-0" + SEGMENT, log))))
        .contains("type=ShareSnapshot", "\"groupId\":\"workers\"", "\"startOffset\":12");
  }

  @Test
  void a_record_of_an_unknown_type_keeps_its_bytes_and_is_not_corrupt() throws IOException {
    LogFile log = logOf(ByteBuffer.wrap(new byte[] {0x7f, (byte) 0xff}), null);

    assertThat(record(CommandRun.onTerminal("dump", write("__consumer_offsets-0" + SEGMENT, log))))
        .contains(" key=0x7fff value=null undecoded=");
  }

  @Test
  void a_segment_in_another_directory_is_decoded_only_on_request() throws IOException {
    String file = write("orders-0" + SEGMENT, commit());

    assertThat(record(CommandRun.of("dump", file))).doesNotContain("decoded");
    assertThat(record(CommandRun.of("dump", "--decode-as=__consumer_offsets", file)))
        .contains(COMMIT_KEY);
    assertThat(CommandRun.of("dump", "--decode-as=orders", file).exitCode())
        .isEqualTo(ExitCode.USAGE);
  }
}
