package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.cluster.ProcessCluster.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes of a release are replaced by this build, one at a time and under load. */
@Tag("long")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class UpgradeIT {
  /** The crash at the end makes this build recover from files that the release wrote. */
  @Test
  void bf7be024_is_upgraded_under_all_exactly_once_clients_and_then_survives_a_crash(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root) throws Exception {
    try (CrashLoop nodes = new CrashLoop(root, 3, 1)) {
      nodes.start(Program.BF7BE024);
      for (int id = 1; id <= 3; id++) {
        nodes.replace(id, Program.TIDELOG);
      }
      nodes.crash(Program.TIDELOG);

      nodes.finish();
    }
  }

  /**
   * One client produces idempotently, and a group copies the records in transactions. The first
   * node also lacks a segment, which only nodes of the release can supply.
   */
  @Test
  void e6884c6c_is_upgraded_under_load_and_supplies_a_lost_segment(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root) throws Exception {
    try (ClusterUnderLoad nodes = new ClusterUnderLoad(root, Map.of())) {
      nodes.start(Program.E6884C6C);
      eventually().until(() -> nodes.input(0).segmentsOn(1).size() > 3);
      for (int id = 1; id <= 3; id++) {
        assertThat(nodes.cluster().stop(id)).as("the exit code of node %d", id).isZero();
        if (id == 1) {
          Files.delete(nodes.input(0).segmentsOn(1).get(1));
        }
        nodes.load().awaitProgress();
        nodes.restart(id);
        assertThat(nodes.cluster().log(1)).contains(nodes.input(0).id() + ": restored offsets");
        // Now each version leads some partitions and follows the other version in the rest.
        nodes.electPreferredLeaders();
      }

      System.out.printf("Upgraded with %d records in each partition.%n", nodes.finish());
    }
  }
}
