package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.record.Compression;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.CleanShutdownMarker;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.tools.repair.Repair;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** No later batch can contradict the base offset of a log's last batch. */
class RaisedLastBatchTest {
  private static final Path DATA = Path.of("/data");
  private static final Path FOLDER = DATA.resolve("orders-0");

  /** Each batch has two records, and a segment has two batches. */
  @SuppressWarnings("ImmutableEnumChecker") // the list is unmodifiable
  private enum Shape {
    FIRST_OF_THE_LOG("delete", 0),
    AFTER_A_BATCH("delete", 0, 2),
    FIRST_OF_A_SEGMENT("delete", 0, 2, 4),
    FIRST_OF_A_COMPACTED_SEGMENT("compact", 0, 2, 4),
    AFTER_A_GAP("compact", 0, 10),
    FIRST_AFTER_A_GAP("compact", 10);

    final String policy;
    final List<Long> bases;

    Shape(String policy, long... bases) {
      this.policy = policy;
      this.bases = Arrays.stream(bases).boxed().toList();
    }

    Map<String, String> configs() {
      return Map.of("cleanup.policy", policy, "segment.bytes", "200");
    }

    long lastBase() {
      return bases.get(bases.size() - 1);
    }

    long end() {
      return lastBase() + 2;
    }
  }

  private final SimDisk disk = new SimDisk(1);

  /** A follower writes the log, because only it can append after a gap. */
  private void write(Shape shape) throws IOException {
    write(shape.configs(), shape.bases);
  }

  private void write(Map<String, String> configs, List<Long> bases) throws IOException {
    try (Replica replica = Replica.open(disk, DATA, configs)) {
      LogReplica.of(replica.log).becomeFollower(0);
      for (long base : bases) {
        ByteBuffer batch = Lab.batch(Compression.NONE, SimClock.START_MS + base, "a:1", "b:2");
        batch.putLong(RecordBatch.BASE_OFFSET_AT, base);
        batch.putInt(RecordBatch.PARTITION_LEADER_EPOCH_AT, 0);
        LogReplica.of(replica.log).appendAsFollower(0, batch);
      }
      replica.commitAll(0);
    }
  }

  private void raiseLastBatch(long by) throws IOException {
    FullScan.Batch last = FullScan.of(disk, FOLDER).lastBatch();
    byte[] raised =
        ByteBuffer.allocate(Long.BYTES).putLong(last.header().baseOffset() + by).array();
    new Damage(disk).write(last.file(), last.position(), raised);
  }

  private static void requireLastBatchIsLost(PartitionLog log, Shape shape) throws IOException {
    assertThat(log.view().end()).isEqualTo(shape.end());
    assertThat(LogHealing.of(log).ranges())
        .extracting(OffsetRange::end)
        .containsExactly(shape.end());
    assertThat(Lab.entries(log, 4096)).hasSize(2 * (shape.bases.size() - 1));
  }

  @ParameterizedTest
  @EnumSource(Shape.class)
  void after_a_clean_shutdown_it_is_lost_and_the_log_ends_where_it_did(Shape shape)
      throws IOException {
    write(shape);
    raiseLastBatch(1);

    for (int startup = 0; startup < 2; startup++) {
      try (Replica replica = Replica.open(disk, DATA, shape.configs())) {
        requireLastBatchIsLost(replica.log, shape);
      }
    }
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.MATCH_NONE, names = ".*GAP")
  void after_a_crash_it_is_lost(Shape shape) throws IOException {
    write(shape);
    raiseLastBatch(64);
    new Damage(disk).forgetCleanStop(DATA);

    try (Lab lab = Lab.open(disk, DATA, shape.configs()).harmed()) {
      requireLastBatchIsLost(lab.orders(), shape);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"compact", "delete"})
  void a_single_node_keeps_a_gap_that_its_checkpoints_show(String policy) throws IOException {
    write(Shape.AFTER_A_GAP);
    disk.delete(DATA.resolve(CleanShutdownMarker.FILE_NAME));
    new OffsetCheckpoint(disk, DATA, OffsetCheckpoint.Kind.CLEANER).write(Map.of());

    try (Lab lab = Lab.open(disk, DATA, Map.of("cleanup.policy", policy)).harmed()) {
      assertThat(LogHealing.of(lab.orders()).ranges()).isEmpty();
      assertThat(lab.orders().view().end()).isEqualTo(Shape.AFTER_A_GAP.end());
    }
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.MATCH_NONE, names = ".*GAP")
  void after_a_crash_a_replica_finds_it_by_its_checkpoints(Shape shape) throws IOException {
    write(shape);
    raiseLastBatch(1);
    disk.delete(DATA.resolve(CleanShutdownMarker.FILE_NAME));

    try (Replica replica = Replica.open(disk, DATA, shape.configs())) {
      requireLastBatchIsLost(replica.log, shape);
    }
  }

  @Test
  void a_snapshot_that_repair_writes_does_not_confirm_it() throws IOException {
    Shape shape = Shape.FIRST_OF_A_COMPACTED_SEGMENT;
    write(shape);
    raiseLastBatch(64);
    disk.delete(DATA.resolve(CleanShutdownMarker.FILE_NAME));
    disk.rename(
        FOLDER.resolve("00000000000000000006.snapshot"),
        FOLDER.resolve("00000000000000000070.snapshot"));

    try (Lab lab = Lab.open(disk, DATA, shape.configs()).harmed()) {
      requireLastBatchIsLost(lab.orders(), shape);
    }
  }

  /** A restore from a backup can leave such a log. */
  @Test
  void a_producer_snapshot_shows_the_gap_if_the_recovery_point_is_lost() throws IOException {
    Shape shape = Shape.AFTER_A_GAP;
    write(shape);
    new Damage(disk).forgetCleanStop(DATA);

    try (Lab lab = Lab.open(disk, DATA, shape.configs()).harmed()) {
      assertThat(LogHealing.of(lab.orders()).ranges()).isEmpty();
      assertThat(lab.orders().view().end()).isEqualTo(shape.end());
    }
  }

  @Test
  void the_recorded_end_exposes_it_after_a_corrupt_batch_too() throws IOException {
    Shape shape = Shape.AFTER_A_BATCH;
    write(shape);
    FullScan.Batch first = FullScan.of(disk, FOLDER).batches().get(0);
    raiseLastBatch(1);
    new Damage(disk).invert(first.file(), first.end() - 2);

    try (Replica replica = Replica.open(disk, DATA, shape.configs())) {
      assertThat(replica.log.view().end()).isEqualTo(4);
      assertThat(LogHealing.of(replica.log).ranges()).containsExactly(new OffsetRange(0, 4));
    }
  }

  @Test
  void it_brings_no_deleted_record_back() throws IOException {
    Shape shape = Shape.AFTER_A_BATCH;
    write(shape);
    try (Lab lab = Lab.open(disk, DATA, shape.configs())) {
      lab.orders().advanceStart(4);
    }
    raiseLastBatch(1);

    try (Lab lab = Lab.open(disk, DATA, shape.configs()).harmed()) {
      assertThat(lab.orders().view().end()).isEqualTo(4);
      assertThat(Lab.values(lab.orders())).isEmpty();
    }
  }

  @ParameterizedTest
  @EnumSource(Shape.class)
  void repair_moves_it_back_in_a_cluster(Shape shape) throws IOException {
    write(shape);
    markDirectory(true);
    raiseLastBatch(1);

    repair();

    requireWhole(shape);
  }

  private void markDirectory(boolean isInCluster) throws IOException {
    new MetaProperties("MkU3OEVBNTcwNTJENDM2Qk", 1, Optional.empty(), Map.of())
        .withInCluster(isInCluster)
        .write(disk, DATA);
  }

  @ParameterizedTest
  @EnumSource(Shape.class)
  void repair_moves_it_back(Shape shape) throws IOException {
    write(shape);
    raiseLastBatch(1);

    repair();

    requireWhole(shape);
  }

  @ParameterizedTest
  @EnumSource(Shape.class)
  void a_right_base_offset_is_kept_after_a_crash(Shape shape) throws IOException {
    write(shape);
    new Damage(disk).forgetCleanStop(DATA);

    requireWhole(shape);
  }

  @ParameterizedTest
  @EnumSource(Shape.class)
  void a_wrong_recovery_point_moves_no_batch(Shape shape) throws IOException {
    write(shape);
    for (int pass = 0; pass < 2; pass++) {
      new OffsetCheckpoint(disk, DATA, OffsetCheckpoint.Kind.RECOVERY_POINT)
          .write(Map.of(Lab.ORDERS, shape.end() - 1));
      if (pass > 0) {
        repair();
      }

      requireWhole(shape);
    }
  }

  @Test
  void repair_takes_no_high_watermark_for_the_end_of_the_log() throws IOException {
    write(Shape.AFTER_A_GAP);
    new OffsetCheckpoint(disk, DATA, OffsetCheckpoint.Kind.RECOVERY_POINT).write(Map.of());
    new OffsetCheckpoint(disk, DATA, OffsetCheckpoint.Kind.HIGH_WATERMARK)
        .write(Map.of(Lab.ORDERS, 10L));

    repair();

    requireWhole(Shape.AFTER_A_GAP);
  }

  @Test
  void repair_moves_no_batch_to_a_recovery_point_below_the_high_watermark() throws IOException {
    write(Shape.AFTER_A_GAP);
    new OffsetCheckpoint(disk, DATA, OffsetCheckpoint.Kind.RECOVERY_POINT)
        .write(Map.of(Lab.ORDERS, 11L));
    disk.delete(FOLDER.resolve("00000000000000000012.snapshot"));

    repair();

    assertThat(FullScan.of(disk, FOLDER).lastBatch().header().baseOffset()).isEqualTo(10);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void repair_moves_no_batch_that_a_follower_may_have_copied(boolean isInCluster)
      throws IOException {
    write(Map.of(), isInCluster ? List.of(0L, 10L) : List.of(0L, 2L, 5L, 10L));
    markDirectory(isInCluster);
    new Damage(disk).forgetCleanStop(DATA);
    new OffsetCheckpoint(disk, DATA, OffsetCheckpoint.Kind.HIGH_WATERMARK).write(Map.of());
    new OffsetCheckpoint(disk, DATA, OffsetCheckpoint.Kind.CLEANER).write(Map.of());

    new Repair(disk, DATA, VerifyOptions.batches()).apply(Path.of("/quarantine"), step -> {});

    assertThat(FullScan.of(disk, FOLDER).lastBatch().header().baseOffset()).isEqualTo(10);
  }

  private void repair() throws IOException {
    Repair repair = new Repair(disk, DATA, VerifyOptions.batches().withThreads(1));
    assertThat(repair.apply(Path.of("/quarantine"), step -> {})).matches(Repair.Plan::isSound);
  }

  private void requireWhole(Shape shape) throws IOException {
    try (Replica replica = Replica.open(disk, DATA, shape.configs())) {
      assertThat(replica.events).isEmpty();
      assertThat(LogHealing.of(replica.log).ranges()).isEmpty();
      assertThat(replica.log.view().end()).isEqualTo(shape.end());
      assertThat(FullScan.of(disk, FOLDER).lastBatch().header().baseOffset())
          .isEqualTo(shape.lastBase());
    }
  }
}
