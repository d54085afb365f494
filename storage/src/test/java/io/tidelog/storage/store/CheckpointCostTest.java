package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.testkit.DiskCall;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Work on many partitions does not rewrite a checkpoint for each of them. */
class CheckpointCostTest {
  private static final Path DATA = Path.of("/data");
  private static final int PARTITIONS = 256;

  private final WatchedDisk disk = new WatchedDisk(new SimDisk(1));
  private final List<String> rewritten = new ArrayList<>();

  /** Leaders with three committed batches each. The checkpoints have the first two. */
  private List<PartitionLog> fill(LogStore store, Map<String, String> configs) throws IOException {
    List<PartitionLog> logs = new ArrayList<>();
    for (int i = 1; i <= PARTITIONS; i++) {
      logs.add(
          store.create(new TopicPartition("orders", i), Lab.ORDERS_ID, LogSettings.of(configs)));
      LogReplica.of(logs.get(i - 1)).becomeLeader(0);
    }
    for (int end = 1; end <= 3; end++) {
      store.saveCheckpoints();
      for (PartitionLog log : logs) {
        Lab.append(log, SimClock.START_MS, "key:value");
        LogReplica.of(log).raiseHighWatermark(0, end);
        log.flush();
      }
    }
    disk.watch((call, bytes) -> {
      if (call.kind() == DiskCall.Kind.RENAME
          && call.path().toString().contains("offset-checkpoint")) {
        rewritten.add(call.path().getFileName().toString());
      }
    });
    return logs;
  }

  @Test
  void a_leader_change_that_truncates_above_the_checkpoints_rewrites_none() throws IOException {
    try (Replica replica = Replica.open(disk, DATA, Map.of())) {
      List<PartitionLog> logs = fill(replica.store, Map.of());
      for (PartitionLog log : logs) {
        LogReplica.of(log).becomeFollower(1);
        LogReplica.of(log).truncateAsFollower(1, 2);
      }
      assertThat(rewritten).isEmpty();

      LogReplica.of(logs.get(0)).truncateAsFollower(1, 1);
      assertThat(rewritten)
          .containsExactly(
              "recovery-point-offset-checkpoint.tmp", "replication-offset-checkpoint.tmp");
    }
  }

  @Test
  void idle_replicas_rewrite_no_checkpoint() throws IOException {
    try (Replica replica = Replica.open(disk, DATA, Map.of())) {
      fill(replica.store, Map.of());
      replica.scheduler.advanceMs(180_000);
      assertThat(rewritten).as("only for the third batch").hasSize(2);
    }
  }

  @Test
  void an_idle_store_notices_that_its_disk_has_failed() throws IOException {
    try (Replica replica = Replica.open(disk, DATA, Map.of())) {
      replica.scheduler.advanceMs(60_000);
      disk.watch((call, bytes) -> {
        if (call.kind() == DiskCall.Kind.CREATE) {
          throw new IOException("Read-only file system");
        }
      });
      replica.scheduler.advanceMs(65_000);
      assertThat(replica.store.health().isOffline(DATA)).isTrue();
    }
  }

  @Test
  void repeated_compactions_share_writes_of_the_checkpoints() throws IOException {
    try (Replica replica = Replica.open(disk, DATA, Map.of())) {
      List<PartitionLog> logs = fill(replica.store, Map.of("cleanup.policy", "compact"));
      for (int end = 4; end <= 5; end++) {
        rewritten.clear();
        for (PartitionLog log : logs) {
          Lab.append(log, SimClock.START_MS, "key:value");
          LogReplica.of(log).raiseHighWatermark(0, end);
          log.rollIfNotEmpty();
          log.flush();
          replica.store.compactor().compact(log.topicPartition());
        }
        replica.scheduler.runDue();
      }
      // All partitions share one write of the recovery points, and one of the high watermarks.
      assertThat(rewritten)
          .containsOnlyOnce(
              "recovery-point-offset-checkpoint.tmp", "replication-offset-checkpoint.tmp")
          .hasSizeLessThanOrEqualTo(64 + 2);
      replica.store.saveCheckpoints();
      assertThat(new OffsetCheckpoint(disk, DATA, OffsetCheckpoint.Kind.CLEANER).read().values())
          .hasSize(PARTITIONS)
          .containsOnly(5L);
    }
  }

  @Test
  void partitions_that_are_set_aside_together_rewrite_each_checkpoint_once() throws IOException {
    try (Replica replica = Replica.open(disk, DATA, Map.of())) {
      assertThat(replica.store.setAsideAll(fill(replica.store, Map.of()))).hasSize(PARTITIONS);
      assertThat(rewritten).hasSize(3);
    }
  }
}
