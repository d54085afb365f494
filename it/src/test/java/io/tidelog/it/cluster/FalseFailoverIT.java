package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.cluster.ProcessCluster.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * With the default timeouts, a slow node keeps its leaderships, and only one that hangs loses them.
 * {@code -Dcluster.busy.seconds} sets how long the processors are kept busy.
 */
@Tag("long")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
@Tag("cluster")
class FalseFailoverIT {
  private static final int BUSY_SECONDS = Integer.getInteger("cluster.busy.seconds", 120);
  private static final int SPINNERS_PER_PROCESSOR = 4;

  /** Longer than the failover after a kill, and half of the session timeout. */
  private static final int PAUSE_MS = 4500;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  static Path root;

  private static ProcessCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster =
        new ProcessCluster(
            root, 3, Map.of("min.insync.replicas", "2", "auto.leader.rebalance.enable", "false"));
    cluster.start(Program.TIDELOG, 1, 2, 3);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static List<Integer> startingWith(int id) {
    return List.of(id, id % 3 + 1, (id + 1) % 3 + 1);
  }

  private static long quorumEpoch() throws Exception {
    return cluster.admin().describeMetadataQuorum().quorumInfo().get().leaderEpoch();
  }

  @Test
  void busy_processors_cause_no_election_of_a_leader_or_a_controller() throws Exception {
    for (String topic : List.of(CopyLoad.INPUT, CopyLoad.OUTPUT)) {
      NewTopic wanted = new NewTopic(topic, CopyLoad.PARTITIONS, (short) 3);
      cluster.admin().createTopics(List.of(wanted)).all().get();
    }
    List<ClusterPartition> partitions = new ArrayList<>();
    for (int id : cluster.ids()) {
      Integer[] replicas = startingWith(id).toArray(Integer[]::new);
      partitions.add(ClusterPartition.create(cluster, "busy-" + id, Map.of(), replicas));
    }
    long quorumEpoch = quorumEpoch();

    ExecutorService spinners = Executors.newCachedThreadPool();
    try (CopyLoad load = new CopyLoad(cluster.bootstrap())) {
      for (int i = SPINNERS_PER_PROCESSOR * Runtime.getRuntime().availableProcessors();
          i > 0;
          i--) {
        spinners.execute(FalseFailoverIT::spin);
      }
      long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(BUSY_SECONDS);
      while (end - System.nanoTime() > 0) {
        load.awaitProgress();
      }
      load.finish();
    } finally {
      spinners.shutdownNow();
    }

    assertThat(quorumEpoch()).isEqualTo(quorumEpoch);
    for (ClusterPartition partition : partitions) {
      assertThat(NodeConnection.stateOn(partition, 1).leaderEpoch()).isZero();
    }
  }

  private static void spin() {
    while (!Thread.currentThread().isInterrupted()) {
      Thread.onSpinWait();
    }
  }

  @Test
  void a_broker_that_pauses_keeps_its_partitions() throws Exception {
    int controller = cluster.activeController();
    int leader = controller % 3 + 1;
    ClusterPartition followed =
        ClusterPartition.create(cluster, "followed", Map.of(), controller, leader, leader % 3 + 1);
    eventually().until(() -> NodeConnection.stateOn(followed, controller).leaderId() == controller);
    try (WatchedPartition watched = new WatchedPartition(cluster, "pause", startingWith(leader));
        NodeConnection other = new NodeConnection(followed, controller)) {
      long quorumEpoch = quorumEpoch();

      cluster.signal(leader, "STOP");
      try {
        // This would succeed as soon as the paused broker was fenced and left the ISR.
        assertThat(other.produce(WatchedPartition.ACKS_ALL, PAUSE_MS, "waits"))
            .isEqualTo(Errors.REQUEST_TIMED_OUT);
      } finally {
        cluster.signal(leader, "CONT");
      }

      watched.assertRecovers();
      assertThat(watched.stateOn(leader).leaderEpoch()).isZero();
      assertThat(quorumEpoch()).isEqualTo(quorumEpoch);
    }
  }

  @Test
  void a_node_that_hangs_is_replaced_and_acknowledges_nothing_when_it_resumes() throws Exception {
    int leader = cluster.activeController();
    List<Integer> replicas = startingWith(leader);
    try (WatchedPartition watched = new WatchedPartition(cluster, "hang", replicas);
        NodeConnection stale = new NodeConnection(watched.partition(), leader)) {
      cluster.signal(leader, "STOP");
      try {
        long start = System.nanoTime();
        watched.writeTo(watched.awaitLeaderAmong(replicas.subList(1, 3)));
        System.out.printf(
            "A new leader took writes %d ms after the active controller hung%n",
            TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
        stale.beginProduce(WatchedPartition.ACKS_ALL, NodeConnection.PATIENT_MS, "stale");
      } finally {
        cluster.signal(leader, "CONT");
      }

      assertThat(stale.endProduce()).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
      watched.assertRecovers();
    }
  }
}
