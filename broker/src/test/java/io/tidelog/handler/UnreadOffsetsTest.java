package io.tidelog.handler;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Partition 0 of the topic has three records, and partition 1 has none. */
class UnreadOffsetsTest {
  @TempDir Path directory;
  private GroupServer server;
  private Topic topic;
  private PartitionLog log;

  private void start(Map<String, String> settings) throws IOException {
    server = GroupServer.start(directory, settings);
    topic = server.createTopic("orders", 2);
    Partition partition = topic.partition(0).orElseThrow();
    log = partition.log();
    SimpleRecord record = new SimpleRecord(server.time.millis(), new byte[1]);
    log.append(
        MemoryRecords.withRecords(Compression.NONE, record, record, record).buffer(),
        partition.leaderEpoch(),
        AppendSource.CLIENT);
    log.flush();
    server.await(() -> partition.offsets().highWatermark() == 3);
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
  }

  private Offsets commit(String group, long offset) {
    Offsets offsets = Offsets.of(server, group);
    assertThat(offsets.commit(topic, 0, offset)).isEqualTo(Errors.NONE);
    return offsets;
  }

  /** A read follows the expiration on the coordinator's thread. */
  private void passEightDays(Offsets... groups) {
    server.time.setForwardMs(TimeUnit.DAYS.toMillis(8));
    for (int minute = 0; minute < 21; minute++) {
      server.time.advanceMs(60_000);
      for (Offsets group : groups) {
        group.committed(topic, 0);
      }
    }
  }

  @Test
  void an_idle_group_keeps_its_offsets_until_its_next_record_is_deleted() throws IOException {
    start(Map.of());
    Offsets behind = commit("behind", 1);
    behind.commit(topic, 1, 0);
    Offsets done = commit("done", 3);

    passEightDays(behind, done);
    assertThat(behind.committed(topic, 0)).isEqualTo(1);
    assertThat(behind.committed(topic, 1)).isZero();
    assertThat(done.committed(topic, 0)).isEqualTo(-1);

    log.advanceStart(2);
    passEightDays(behind);
    assertThat(behind.committed(topic, 0)).isEqualTo(-1);
  }

  @Test
  void a_group_whose_members_have_left_keeps_them_also_after_a_restart() throws IOException {
    start(Map.of());
    ClassicMember member = ClassicMember.of(server, "grüppe").joinAlone();
    Offsets offsets = Offsets.of(server, "grüppe");
    offsets.commit(member, topic, 0, 2);
    member.leave();

    passEightDays(offsets);
    server = server.restart();

    assertThat(Offsets.of(server, "grüppe").committed(topic, 0)).isEqualTo(2);
  }

  @Test
  void a_retention_that_is_set_applies_as_in_kafka() throws IOException {
    start(Map.of("offsets.retention.minutes", "10080"));
    Offsets behind = commit("behind", 1);
    passEightDays(behind);
    assertThat(behind.committed(topic, 0)).isEqualTo(-1);
  }

  @Test
  void idle_groups_give_way_near_the_limit() throws IOException {
    start(Map.of("tidelog.max.groups", "5"));
    Offsets[] groups = {commit("a", 1), commit("b", 1), commit("c", 1)};
    passEightDays(groups);
    assertThat(server.topics.limits().groups().used()).isEqualTo(3);

    commit("d", 1);
    server.time.advanceMs(TimeUnit.MINUTES.toMillis(10));
    server.await(() -> !server.topics.limits().groups().isNear());
    assertThat(Offsets.of(server, "d").committed(topic, 0)).isEqualTo(1);
  }
}
