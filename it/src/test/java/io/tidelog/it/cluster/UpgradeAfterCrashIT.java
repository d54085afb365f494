package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.cluster.ProcessCluster.Program;
import io.tidelog.testkit.TestDurability;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Release 0.8 is killed, and this build opens its directories without a durability setting. The
 * test gives the segments the tails that a power cut can leave in the mode of that run.
 */
@Tag("long")
@Tag("cluster")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class UpgradeAfterCrashIT {
  /** Each is a batch of its own, and all have the same size. */
  private static final List<String> VALUES = List.of("0", "1", "2", "3", "4", "5");

  private static final int KEPT = 3;

  /** That of 0.8 is the page cache. */
  private static final String DEFAULT = TestDurability.UNSET;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path root;

  private ProcessCluster cluster;
  private ClusterPartition partition;

  @AfterEach
  void stop() {
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {DEFAULT, "fsync"})
  void a_killed_node_has_every_record(String durability) throws Exception {
    writeAndKill(1, durability);

    cluster.start(Program.TIDELOG, 1);

    assertContinuesAfter(VALUES);
    assertThat(findings()).isEmpty();
  }

  @Test
  void a_tail_that_was_only_in_the_page_cache_is_no_damage() throws Exception {
    writeAndKill(1, DEFAULT);
    loseTail(1);

    cluster.start(Program.TIDELOG, 1);

    assertContinuesAfter(VALUES.subList(0, KEPT));
    assertThat(findings()).isEmpty();
  }

  @Test
  void a_torn_write_behind_the_synced_records_is_no_damage() throws Exception {
    writeAndKill(1, "fsync");
    tearNextWrite(1);

    cluster.start(Program.TIDELOG, 1);

    assertContinuesAfter(VALUES);
    assertThat(findings()).isEmpty();
  }

  @Test
  void a_tail_that_was_synced_is_reported_as_lost() throws Exception {
    writeAndKill(1, "fsync");
    loseTail(1);

    cluster.start(Program.TIDELOG, 1);

    assertThat(findings())
        .anyMatch(finding -> finding.check().equals("offsets") && finding.detail().contains("t-0"));
  }

  /** Node 3 leads and returns last, so the controller elects it although it lacks records. */
  @Test
  void a_leader_that_lost_its_page_cache_gets_the_records_from_its_followers() throws Exception {
    writeAndKill(3, DEFAULT);
    loseTail(3);

    cluster.start(Program.TIDELOG, 1, 2);
    cluster.start(Program.TIDELOG, 3);

    partition.awaitIsr(1, 2, 3);
    assertContinuesAfter(VALUES);
    partition.awaitEqualBytes(1, 2, 3);
    eventually().untilAsserted(() -> assertThat(findings()).isEmpty());
  }

  @Test
  void two_nodes_that_ran_in_fsync_mode_serve_without_the_last_leader() throws Exception {
    writeAndKill(3, "fsync");
    tearNextWrite(1);
    tearNextWrite(2);

    cluster.start(Program.TIDELOG, 1, 2);

    partition.awaitIsr(1, 2);
    assertContinuesAfter(VALUES);
  }

  /** The highest node leads. Its checkpoints have the records before it is killed. */
  private void writeAndKill(int nodes, String durability) throws Exception {
    Map<String, String> common = new HashMap<>(ProcessCluster.replicatedOn(nodes));
    common.put(TestDurability.NAME, TestDurability.UNSET);
    common.put("broker.session.timeout.ms", "4000");
    common.put("broker.heartbeat.interval.ms", "500");
    common.put("replica.high.watermark.checkpoint.interval.ms", "100");
    common.put("log.flush.offset.checkpoint.interval.ms", "100");
    cluster = new ProcessCluster(root, nodes, common);
    Integer[] ids = IntStream.range(0, nodes).mapToObj(i -> nodes - i).toArray(Integer[]::new);
    for (int id : ids) {
      Map<String, String> settings = cluster.settingsOf(id);
      if (!durability.equals(DEFAULT)) {
        settings.put(TestDurability.NAME, durability);
      }
      cluster.launch(Program.RELEASE_0_8, id, settings, List.of());
    }
    for (int id : ids) {
      cluster.awaitReady(id);
    }
    partition = ClusterPartition.create(cluster, "t", Map.of(), ids);
    write(VALUES);
    Path checkpoint =
        cluster
            .directory(nodes)
            .resolve(
                durability.equals(DEFAULT)
                    ? "replication-offset-checkpoint"
                    : "recovery-point-offset-checkpoint");
    eventually()
        .untilAsserted(
            () -> assertThat(Files.readAllLines(checkpoint)).contains("t 0 " + VALUES.size()));
    cluster.killAll();
  }

  /** The segment ends in the middle of the batch after the kept ones. */
  private void loseTail(int id) throws IOException {
    try (FileChannel segment = FileChannel.open(partition.segmentsOn(id).getLast(), WRITE)) {
      long batchBytes = segment.size() / VALUES.size();
      segment.truncate(KEPT * batchBytes + batchBytes / 2);
    }
  }

  private void tearNextWrite(int id) throws IOException {
    byte[] stored = partition.bytesOn(id);
    byte[] half = Arrays.copyOf(stored, stored.length / VALUES.size() / 2);
    half[Long.BYTES - 1] = (byte) VALUES.size(); // The base offset of the next batch.
    Files.write(partition.segmentsOn(id).getLast(), half, APPEND);
  }

  private void assertContinuesAfter(List<String> kept) throws Exception {
    write(List.of("next"));
    assertThat(partition.values())
        .hasSize(kept.size() + 1)
        .startsWith(kept.toArray(String[]::new))
        .endsWith("next");
  }

  private void write(List<String> values) throws Exception {
    try (var producer = TestClients.producer(cluster.bootstrap())) {
      for (String value : values) {
        producer.send(new ProducerRecord<>(partition.topic(), value)).get();
      }
    }
  }

  private List<HealthWatch.Finding> findings() {
    return HealthWatch.withoutStanding(HealthWatch.findingsOf(cluster.bootstrap()));
  }
}
