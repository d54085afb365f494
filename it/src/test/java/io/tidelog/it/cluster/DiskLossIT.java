package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidelog.it.SmallDisk;
import io.tidelog.it.cluster.ClusterUnderLoad.Role;
import io.tidelog.it.cluster.ProcessCluster.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Nodes lose files, whole disks and free space, under idempotent and exactly-once load. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("long")
@Tag("cluster")
class DiskLossIT {
  private static final int DISK_MEGABYTES = 48;
  private static final long RESERVED_BYTES = 8 << 20;

  /** No follower leaves the ISR by lagging, so a test fails if producers have to wait for that. */
  private static final Map<String, String> SETTINGS =
      Map.of(
          "replica.lag.time.max.ms",
          "3600000",
          "tidelog.reserved.disk.bytes",
          Long.toString(RESERVED_BYTES));

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path root;

  private ClusterUnderLoad nodes;
  private ProcessCluster cluster;
  private SmallDisk disk;

  @BeforeEach
  void start() throws Exception {
    nodes = new ClusterUnderLoad(root, SETTINGS);
    cluster = nodes.cluster();
    nodes.start();
    eventually().until(() -> nodes.input(2).segmentsOn(1).size() > 3);
  }

  @AfterEach
  void stop() throws Exception {
    try {
      nodes.close();
    } finally {
      if (disk != null) {
        disk.remove();
      }
    }
  }

  @Test
  void killed_nodes_return_with_parts_of_their_disk_and_with_none_and_then_one_runs_full()
      throws Exception {
    int first = nodes.nodeOf(Role.ACTIVE_CONTROLLER, 0);
    cluster.kill(first);
    deletePartitionFiles(first);
    deleteMetadataLog(first);
    nodes.restart(first);
    nodes.electPreferredLeaders();

    int second = nodes.nodeOf(Role.TRANSACTION_COORDINATOR, 0);
    returnWithEmptySmallDisk(second);
    disk.fillLeaving(RESERVED_BYTES / 2);
    nodes.awaitOutOfSync(second);
    nodes.load().awaitProgress();
    disk.free();
    eventually().until(nodes::isInSync);
    nodes.electPreferredLeaders();

    nodes.finish();
  }

  /** The clean-shutdown marker claims that nothing is lost. */
  @Test
  void files_that_are_deleted_after_a_clean_shutdown_are_fetched_again() throws Exception {
    for (Role role : Role.values()) {
      int id = nodes.nodeOf(role, 0);
      assertThat(cluster.stop(id)).isZero();
      switch (role) {
        case LEADER -> deletePartitionFiles(id);
        case ACTIVE_CONTROLLER -> deleteMetadataLog(id);
        case TRANSACTION_COORDINATOR -> deleteTopic(id, "__transaction_state");
        case GROUP_COORDINATOR -> deleteTopic(id, "__consumer_offsets");
      }
      nodes.restart(id);
      nodes.electPreferredLeaders();
    }

    nodes.finish();
  }

  /** The metadata log is on that disk too, so the node may stop itself. */
  @Test
  void a_follower_whose_disk_is_full_to_the_last_byte_holds_up_nobody_and_catches_up()
      throws Exception {
    int id = nodes.nodeOf(Role.ACTIVE_CONTROLLER, 0);
    returnWithEmptySmallDisk(id);
    disk.fill();
    nodes.awaitOutOfSync(id);
    nodes.load().awaitProgress();

    cluster.kill(id);
    disk.fill();
    cluster.launch(Program.TIDELOG, id, cluster.settingsOf(id), List.of());
    ProcessHandle process = ProcessHandle.of(cluster.pid(id)).orElseThrow();
    eventually()
        .until(() -> !process.isAlive() || cluster.log(id).split("Tidelog is ready").length > 3);
    nodes.load().awaitProgress();

    cluster.kill(id);
    disk.free();
    nodes.restart(id);
    nodes.electPreferredLeaders();

    nodes.finish();
  }

  private void returnWithEmptySmallDisk(int id) throws Exception {
    List<String> why = new ArrayList<>();
    Path mountPoint = Files.createDirectory(root.resolve("disk"));
    disk = SmallDisk.create(mountPoint, DISK_MEGABYTES, why).orElse(null);
    assumeTrue(disk != null, () -> String.join("; ", why));
    cluster.kill(id);
    Utils.delete(cluster.directory(id).toFile());
    Files.createSymbolicLink(
        cluster.directory(id), Files.createDirectory(disk.root().resolve("data")));
    nodes.restart(id);
  }

  /** One partition loses its directory, one a middle segment and one its last segment. */
  private void deletePartitionFiles(int id) throws IOException {
    Utils.delete(cluster.directory(id).resolve(nodes.input(0).id().toString()).toFile());
    deleteSegment(nodes.input(1).segmentsOn(id).get(1));
    List<Path> segments = nodes.input(2).segmentsOn(id);
    deleteSegment(segments.get(segments.size() - 1));
  }

  /** With its indexes, which would show that it is missing. */
  private static void deleteSegment(Path segment) throws IOException {
    deleteAll(segment.getParent(), segment.getFileName().toString().replace(".log", "."));
  }

  private void deleteMetadataLog(int id) throws IOException {
    deleteTopic(id, "__cluster_metadata");
  }

  private void deleteTopic(int id, String topic) throws IOException {
    deleteAll(cluster.directory(id), topic + "-");
  }

  private static void deleteAll(Path directory, String prefix) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      List<Path> doomed =
          files.filter(file -> file.getFileName().toString().startsWith(prefix)).toList();
      assertThat(doomed).isNotEmpty();
      for (Path path : doomed) {
        Utils.delete(path.toFile());
      }
    }
  }
}
