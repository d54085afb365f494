package io.tidelog.it.cluster;

import io.tidelog.it.cluster.ClusterUnderLoad.Role;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills one of three nodes again and again, while one client produces idempotently and another
 * copies exactly once. {@code -Dcluster.kills} sets the number of kills. The test prints how long
 * the clients had to wait, and asserts nothing about it. {@link DiskLossIT} has the short form.
 */
@Tag("long")
@Tag("cluster")
class KillLoopIT {
  private static final int KILLS = Integer.getInteger("cluster.kills", 50);

  @Test
  @Timeout(value = 60, unit = TimeUnit.MINUTES)
  void no_kill_loses_or_duplicates_a_record_or_leaves_a_transaction_open(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root) throws Exception {
    try (ClusterUnderLoad nodes = new ClusterUnderLoad(root, Map.of())) {
      nodes.start();
      List<Long> pausesMs = new ArrayList<>();
      for (int kill = 0; kill < KILLS; kill++) {
        pausesMs.add(killOne(nodes, kill));
        nodes.electPreferredLeaders();
      }

      int produced = nodes.finish();
      pausesMs.sort(null);
      System.out.printf(
          "%d kills, %d records in each partition. Produce paused: median %d ms, longest %d ms.%n",
          KILLS, produced, pausesMs.get(KILLS / 2), pausesMs.get(KILLS - 1));
    }
  }

  /** Kills a node, waits for the clients, starts it again, and returns the producer's pause. */
  private static long killOne(ClusterUnderLoad nodes, int kill) throws Exception {
    Role role = Role.values()[kill % Role.values().length];
    int id = nodes.nodeOf(role, kill);
    boolean isController = id == nodes.nodeOf(Role.ACTIVE_CONTROLLER, kill);
    nodes.load().takePauses();
    nodes.cluster().kill(id);
    nodes.load().awaitProgress();
    CopyLoad.Pauses pauses = nodes.load().takePauses();
    System.out.printf(
        "Kill %d, node %d (%s%s): produce paused %d ms, transactions %d ms%n",
        kill + 1,
        id,
        role,
        isController && role != Role.ACTIVE_CONTROLLER ? " and ACTIVE_CONTROLLER" : "",
        pauses.produce().toMillis(),
        pauses.transactions().toMillis());
    nodes.restart(id);
    return pauses.produce().toMillis();
  }
}
