package io.tidelog.cluster;

import static io.tidelog.cluster.Clients.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.metrics.QuorumMetrics;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The budgets are upper bounds for each second, so a slow machine only lowers the counts. */
class IdleNodeTest {
  @TempDir Path root;

  @Test
  @EnabledOnOs(OS.LINUX)
  void an_idle_cluster_seldom_writes_metadata_or_wakes_its_timers() throws Exception {
    try (TestCluster cluster = TestCluster.start(root, 3, Map.of())) {
      int follower = cluster.admin().describeMetadataQuorum().quorumInfo().get().leaderId() % 3 + 1;
      awaitRaftRequests(cluster, follower, 2);
      ThreadCounters timers = new ThreadCounters(name -> name.matches("tidelog-node-[123]-timer"));
      long startNanos = System.nanoTime();
      long records = -metric(cluster, follower, "raft-metrics", "log-end-offset");
      long wakeUps = -timers.wakeUps();

      awaitRaftRequests(cluster, follower, 6);

      wakeUps += timers.wakeUps();
      records += metric(cluster, follower, "raft-metrics", "log-end-offset");
      double seconds = (System.nanoTime() - startNanos) / 1e9;
      SoftAssertions counts = new SoftAssertions();
      counts.assertThat(records).as("records").isLessThanOrEqualTo(1 + (long) (seconds / 5));
      // Four ticks a second on each node. The rest is for a wait for the timer's lock.
      counts.assertThat(wakeUps).as("wake-ups").isBetween(1L, (long) (3 * 9 * seconds));
      counts.assertAll();
    }
  }

  /** Only a pending sync shows that a disk hangs. */
  @Test
  @EnabledOnOs(OS.LINUX)
  void an_idle_node_keeps_writing_to_the_disk_of_its_metadata_log() throws Exception {
    try (TestCluster cluster = TestCluster.start(root, 1, Map.of())) {
      assertThat(cluster.ids()).hasSize(1);
      Set<FileTime> writes = new HashSet<>();
      eventually().until(() -> writes.addAll(probeTimes()) && writes.size() >= 2);
    }
    assertThat(probeTimes()).isEmpty();
  }

  /** The file has no name in its directory, only a descriptor. */
  private List<FileTime> probeTimes() throws IOException {
    List<FileTime> times = new ArrayList<>();
    try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
      for (Path descriptor : descriptors) {
        try {
          Path file = Files.readSymbolicLink(descriptor);
          if (file.startsWith(root) && file.toString().contains(".probe-metadata")) {
            times.add(Files.getLastModifiedTime(descriptor));
          }
        } catch (NoSuchFileException closedMeanwhile) {
          // It belonged to another part of the node.
        }
      }
    }
    return times;
  }

  /** An idle follower of the quorum sends two a second. */
  static void awaitRaftRequests(TestCluster cluster, int id, int requests) {
    long end = metric(cluster, id, "node-metrics", "response-total") + requests;
    eventually().until(() -> metric(cluster, id, "node-metrics", "response-total") >= end);
  }

  private static long metric(TestCluster cluster, int id, String group, String name) {
    QuorumMetrics metrics =
        cluster.broker(id).internals().node().features().find(QuorumMetrics.class).orElseThrow();
    return ((Number) metrics.value(group, name).orElseThrow()).longValue();
  }
}
