package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static org.apache.kafka.common.internals.Topic.GROUP_METADATA_TOPIC_NAME;
import static org.apache.kafka.common.internals.Topic.TRANSACTION_STATE_TOPIC_NAME;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.cluster.ProcessCluster.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills one of three nodes again and again, while one client produces idempotently and another
 * copies exactly once. {@code -Dcluster.kills} sets the number of kills. The test prints how long
 * the clients had to wait, and asserts nothing about it.
 */
@Tag("long")
class KillLoopIT {
  private static final int KILLS = Integer.getInteger("cluster.kills", 50);
  private static final int PARTITIONS = CopyLoad.PARTITIONS;

  private enum Victim {
    LEADER,
    TRANSACTION_COORDINATOR,
    ACTIVE_CONTROLLER,
    GROUP_COORDINATOR
  }

  @Test
  @Timeout(value = 60, unit = TimeUnit.MINUTES)
  void no_kill_loses_or_duplicates_a_record_or_leaves_a_transaction_open(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root) throws Exception {
    try (ProcessCluster cluster = new ProcessCluster(root, 3, Map.of("min.insync.replicas", "2"))) {
      cluster.start(Program.TIDELOG, 1, 2, 3);
      cluster
          .admin()
          .createTopics(List.of(topic(CopyLoad.INPUT), topic(CopyLoad.OUTPUT)))
          .all()
          .get();
      List<ClusterPartition> all =
          List.of(
                  CopyLoad.INPUT,
                  CopyLoad.OUTPUT,
                  GROUP_METADATA_TOPIC_NAME,
                  TRANSACTION_STATE_TOPIC_NAME)
              .stream()
              .flatMap(topic -> partitionsOf(cluster, topic).stream())
              .toList();
      List<Long> pausesMs = new ArrayList<>();
      int produced;
      try (CopyLoad load = new CopyLoad(cluster.bootstrap())) {
        load.awaitProgress();
        for (int kill = 0; kill < KILLS; kill++) {
          pausesMs.add(killOne(cluster, load, kill));
          for (ClusterPartition partition : all) {
            partition.awaitIsr(1, 2, 3);
          }
          cluster.admin().electLeaders(ElectionType.PREFERRED, null).partitions().get();
          load.awaitProgress();
        }
        produced = load.finish();
      }

      List<String> expected = IntStream.range(0, produced).mapToObj(Integer::toString).toList();
      eventually().untilAsserted(() -> assertNoOpenTransaction(cluster, all));
      for (String topic : List.of(CopyLoad.INPUT, CopyLoad.OUTPUT)) {
        for (ClusterPartition partition : partitionsOf(cluster, topic)) {
          assertThat(partition.values()).as("%s", partition.id()).isEqualTo(expected);
        }
      }
      for (ClusterPartition partition : all) {
        // Only one partition of each internal topic has records.
        if (partition.bytesOn(partition.describe().leader().id()).length > 0) {
          partition.awaitEqualBytes(1, 2, 3);
        }
      }
      pausesMs.sort(null);
      System.out.printf(
          "%d kills, %d records in each partition. Produce paused: median %d ms, longest %d ms.%n",
          KILLS, produced, pausesMs.get(KILLS / 2), pausesMs.get(KILLS - 1));
    }
  }

  /** Kills a node, waits for the clients, starts it again, and returns the producer's pause. */
  private static long killOne(ProcessCluster cluster, CopyLoad load, int kill) throws Exception {
    Victim victim = Victim.values()[kill % Victim.values().length];
    int controller = cluster.admin().describeMetadataQuorum().quorumInfo().get().leaderId();
    int id =
        switch (victim) {
          case LEADER -> leaderOf(cluster, CopyLoad.INPUT, kill % PARTITIONS);
          case TRANSACTION_COORDINATOR -> coordinatorIn(cluster, TRANSACTION_STATE_TOPIC_NAME);
          case GROUP_COORDINATOR -> coordinatorIn(cluster, GROUP_METADATA_TOPIC_NAME);
          case ACTIVE_CONTROLLER -> controller;
        };
    load.takePauses();
    cluster.kill(id);
    load.awaitProgress();
    CopyLoad.Pauses pauses = load.takePauses();
    System.out.printf(
        "Kill %d, node %d (%s%s): produce paused %d ms, transactions %d ms%n",
        kill + 1,
        id,
        victim,
        id == controller && victim != Victim.ACTIVE_CONTROLLER ? " and ACTIVE_CONTROLLER" : "",
        pauses.produce().toMillis(),
        pauses.transactions().toMillis());
    cluster.start(Program.TIDELOG, id);
    return pauses.produce().toMillis();
  }

  private static int coordinatorIn(ProcessCluster cluster, String topic) throws Exception {
    return leaderOf(cluster, topic, Utils.abs(CopyLoad.ID.hashCode()) % PARTITIONS);
  }

  private static int leaderOf(ProcessCluster cluster, String topic, int index) throws Exception {
    return new ClusterPartition(cluster, topic, index).describe().leader().id();
  }

  private static void assertNoOpenTransaction(
      ProcessCluster cluster, List<ClusterPartition> partitions) throws Exception {
    var states =
        cluster
            .admin()
            .describeProducers(partitions.stream().map(ClusterPartition::id).toList())
            .all()
            .get();
    assertThat(states.values().stream().flatMap(state -> state.activeProducers().stream()))
        .allMatch(producer -> producer.currentTransactionStartOffset().isEmpty());
  }

  private static NewTopic topic(String name) {
    return new NewTopic(name, PARTITIONS, (short) 3);
  }

  private static List<ClusterPartition> partitionsOf(ProcessCluster cluster, String topic) {
    return IntStream.range(0, PARTITIONS)
        .mapToObj(index -> new ClusterPartition(cluster, topic, index))
        .toList();
  }
}
