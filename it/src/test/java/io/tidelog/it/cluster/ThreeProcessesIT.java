package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.cluster.ProcessCluster.Program;
import io.tidelog.testkit.kafka.RawClient;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** The short form of a cluster's guarantees: each fault once, under a {@link NumberLoad}. */
@Tag("cluster")
class ThreeProcessesIT {
  private static final String TOPIC = "diverging";

  /** Two of these exceed what a follower gets in one fetch. */
  private static final String LARGE = "x".repeat(600_000);

  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void each_record_is_kept_once_through_an_upgrade_kills_and_a_wiped_disk(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root) throws Exception {
    try (CrashLoop nodes = new CrashLoop(root, 3, 1)) {
      nodes.start(Program.RELEASE_0_8, NumberProducer.Plan.CALM);
      for (int id = 1; id <= 3; id++) {
        nodes.replace(id, Program.TIDELOG);
      }
      killLeaderThatIsAhead(nodes);
      nodes.crash(Program.TIDELOG);
      wipeActiveController(nodes);
      nodes.finish();
    }
  }

  /** Node 1 also leads a third of the load's partitions. */
  private static void killLeaderThatIsAhead(CrashLoop nodes) throws Exception {
    ProcessCluster cluster = nodes.cluster();
    ClusterPartition partition = ClusterPartition.create(cluster, TOPIC, Map.of(), 1, 2, 3);
    write(cluster, "before");
    try (RawClient leader = RawClient.connect(cluster.address(1))) {
      cluster.signal(2, "STOP");
      cluster.signal(3, "STOP");
      assertThat(produce(leader, 1, LARGE)).isEqualTo(Errors.NONE);
      assertThat(produce(leader, 1, LARGE)).isEqualTo(Errors.NONE);
      assertThat(produce(leader, -1, "unreplicated"))
          .as("the response to acks=all while no follower has the batch")
          .isEqualTo(Errors.REQUEST_TIMED_OUT);
    }
    cluster.kill(1);
    cluster.signal(2, "CONT");
    cluster.signal(3, "CONT");
    write(cluster, "after");

    nodes.bringBack(1);

    partition.awaitEqualBytes(1, 2, 3);
    assertThat(partition.values().stream().filter(value -> !value.equals(LARGE)))
        .containsExactly("before", "after");
  }

  private static void wipeActiveController(CrashLoop nodes) throws Exception {
    ProcessCluster cluster = nodes.cluster();
    int id = eventually().until(cluster::activeController, cluster.ids()::contains);
    cluster.kill(id);
    Utils.delete(cluster.directory(id).toFile());
    nodes.bringBack(id);
  }

  private static void write(ProcessCluster cluster, String value) throws Exception {
    try (var producer = TestClients.producer(cluster.bootstrap())) {
      producer.send(new ProducerRecord<>(TOPIC, value)).get();
    }
  }

  /** A real producer would retry on the next leader. */
  private static Errors produce(RawClient leader, int acks, String value) throws IOException {
    var batch =
        MemoryRecords.withRecords(
            Compression.NONE, new SimpleRecord(System.currentTimeMillis(), value.getBytes(UTF_8)));
    ProduceRequestData request = new ProduceRequestData().setAcks((short) acks).setTimeoutMs(200);
    request
        .topicData()
        .add(
            new TopicProduceData()
                .setName(TOPIC)
                .setPartitionData(List.of(new PartitionProduceData().setRecords(batch))));
    return leader.errorOf(request, 9);
  }
}
