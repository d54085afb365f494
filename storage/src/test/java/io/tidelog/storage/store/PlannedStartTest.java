package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.DiskFile;
import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.testkit.CrashSweep;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The invariants of {@code LogStart.plan}. */
class PlannedStartTest {
  private static final Path DATA = Path.of("/data");
  private static final List<TopicPartition> PARTITIONS =
      List.of(Lab.ORDERS, new TopicPartition("orders", 1));
  private static final int END = 8;

  private final SimDisk sim = new SimDisk(1);

  private record Deleted(TopicPartition partition, long start) {}

  @ParameterizedTest
  @ValueSource(ints = {2, END})
  void a_power_cut_revives_no_deleted_record_and_loses_no_other(int flushedTo) throws Exception {
    CrashSweep.<Deleted>of(PlannedStartTest::deleteTwice)
        .startingWith(disk -> {
          try (Lab lab = open(disk)) {
            for (TopicPartition partition : PARTITIONS) {
              fill(lab.store.create(partition, Lab.ORDERS_ID, LogSettings.DEFAULTS), flushedTo);
            }
          }
        })
        .seeds(4)
        .afterEachCut((disk, acknowledged) -> {
          try (Lab lab = open(disk).harmed()) {
            for (Deleted deleted : acknowledged) {
              assertThat(lab.store.find(deleted.partition).orElseThrow().view().start())
                  .isGreaterThanOrEqualTo(deleted.start);
            }
            for (PartitionLog log : lab.store.partitions()) {
              assertThat(log.view().start())
                  .isIn(0L, 4L, 6L)
                  .isGreaterThanOrEqualTo(savedStarts(disk).getOrDefault(log.topicPartition(), 0L));
              assertThat(log.view().end()).isGreaterThanOrEqualTo(flushedTo);
              assertThat(Lab.values(log))
                  .isEqualTo(
                      LongStream.range(log.view().start(), log.view().end())
                          .mapToObj(Long::toString)
                          .toList());
            }
          }
        });
  }

  private static void deleteTwice(SimDisk disk, Consumer<Deleted> acknowledge) throws IOException {
    try (Lab lab = open(disk)) {
      for (long start : new long[] {4, 6}) {
        for (PartitionLog log : lab.store.partitions()) {
          fill(log, END).logStart().plan(start);
        }
        for (PartitionLog log : lab.store.partitions()) {
          log.logStart().applyPlan();
          acknowledge.accept(new Deleted(log.topicPartition(), start));
        }
      }
    }
  }

  @Test
  void a_start_offset_that_a_killed_process_left_unsynced_is_synced_before_it_is_served()
      throws IOException {
    Path epochs;
    try (Lab lab = open(sim)) {
      fill(lab.orders(), END).advanceStart(4);
      epochs = lab.orders().directory().resolve(LeaderEpochCheckpoint.FILE_NAME);
    }
    new Damage(sim).forgetCleanStop(DATA);
    new OffsetCheckpoint(sim, DATA, OffsetCheckpoint.Kind.LOG_START).write(Map.of(Lab.ORDERS, 6L));
    try (DiskFile file = sim.open(epochs)) {
      file.write(ByteBuffer.wrap(new byte[] {'6'}), file.sizeBytes() - 2);
    }
    try (Lab restarted = open(sim)) {
      assertThat(restarted.orders().view().start()).isEqualTo(6);
    }

    sim.cutPower();
    for (int seed = 0; seed < 10; seed++) {
      try (Lab afterCut = open(sim.crash(seed))) {
        assertThat(afterCut.orders().view().start()).isEqualTo(6);
      }
    }
  }

  @Test
  void a_truncation_withdraws_the_plan_from_the_checkpoint() throws IOException {
    try (Lab lab = open(sim)) {
      PartitionLog log = fill(lab.orders(), END);
      log.logStart().plan(6);
      log.logStart().applyPlanSoon();
      lab.store.saveCheckpoints();
      assertThat(savedStarts(sim)).containsEntry(Lab.ORDERS, 6L);

      log.truncateTo(3);

      assertThat(savedStarts(sim)).isEmpty();
      fill(log, END);
      lab.scheduler.runDue();
      assertThat(log.view().start()).isZero();
    }
  }

  @Test
  void an_offset_above_the_high_watermark_is_not_planned() throws IOException {
    try (Lab lab = open(sim)) {
      fill(lab.orders(), END).logStart().plan(END + 1);
      assertThat(lab.orders().logStart().toSave()).isZero();
    }
  }

  @Test
  void a_clean_shutdown_drops_a_plan_that_the_leader_epochs_lack() throws IOException {
    try (Lab lab = open(sim)) {
      fill(lab.orders(), END).logStart().plan(6);
      lab.store.saveCheckpoints();
    }
    try (Lab lab = open(sim)) {
      assertThat(Lab.values(lab.orders())).hasSize(END);
    }
  }

  @Test
  void a_plan_that_could_not_be_saved_stays_invisible_and_is_retried() throws IOException {
    try (Lab lab = open(sim)) {
      PartitionLog log = fill(lab.orders(), END);
      log.logStart().plan(6);
      sim.failWhen(call -> call.path().toString().contains("leader-epoch"));
      log.logStart().applyPlanSoon();
      lab.scheduler.runDue();
      assertThat(log.view().start()).isZero();

      sim.heal();
      lab.scheduler.advanceMs(10_000);
      assertThat(log.view().start()).isEqualTo(6);
    }
  }

  private static Lab open(SimDisk disk) throws IOException {
    return Lab.open(disk, DATA, Map.of());
  }

  private static PartitionLog fill(PartitionLog log, long end) throws IOException {
    while (log.view().end() < end) {
      Lab.append(log, SimClock.START_MS, Long.toString(log.view().end()));
    }
    return log;
  }

  private static Map<TopicPartition, Long> savedStarts(SimDisk disk) throws IOException {
    return new OffsetCheckpoint(disk, DATA, OffsetCheckpoint.Kind.LOG_START).read();
  }
}
