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

/**
 * Three nodes of the last release are replaced by this build, one at a time, while one client
 * produces idempotently and a group copies the records in transactions. The first one also lacks a
 * segment, which only nodes of the release can supply.
 */
@Tag("long")
class UpgradeIT {
  @Test
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void a_released_cluster_is_upgraded_node_by_node_under_load_and_loses_nothing(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root) throws Exception {
    try (ClusterUnderLoad nodes = new ClusterUnderLoad(root, Map.of())) {
      nodes.start(Program.RELEASED);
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
