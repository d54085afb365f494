package io.tidelog.storage.tools.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.checkpoint.CleanShutdownMarker;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.checkpoint.SideFile;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.store.Damage;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.tools.verify.TopicCatalog;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A replica has ten records, of which only two are known to be committed. */
class ReplicaRepairTest {
  private static final Path DATA = Path.of("/data");
  private static final Path LOG = SegmentFiles.path(DATA.resolve("orders-0"), 0, SegmentFiles.LOG);

  private static final OffsetRange UNKNOWN_END =
      new OffsetRange(Long.MAX_VALUE - 1, Long.MAX_VALUE);

  private final SimDisk disk = new SimDisk(1);
  private final OffsetCheckpoint highWatermarks =
      new OffsetCheckpoint(disk, DATA, Kind.HIGH_WATERMARK);
  private final OffsetCheckpoint recoveryPoints =
      new OffsetCheckpoint(disk, DATA, Kind.RECOVERY_POINT);

  @BeforeEach
  void write() throws IOException {
    try (Lab lab = Lab.open(disk, DATA, Map.of("retention.ms", "-1"))) {
      for (int i = 0; i < 10; i++) {
        Lab.append(lab.orders(), SimClock.START_MS + i, "value " + i);
      }
    }
    new MetaProperties("MkU3OEVBNTcwNTJENDM2Qk", 1, Optional.empty(), Map.of())
        .withInCluster(true)
        .write(disk, DATA);
    highWatermarks.write(Map.of(Lab.ORDERS, 2L));
  }

  private Repair.Plan repair() throws IOException {
    return repair(VerifyOptions.batches());
  }

  private Repair.Plan repair(VerifyOptions options) throws IOException {
    Repair repair = new Repair(disk, DATA, options);
    Repair.Plan plan = repair.plan();
    assertThat(plan.steps()).isNotEmpty();
    assertThat(repair.apply(Path.of("/quarantine"), step -> {}).isSound()).isTrue();
    return plan;
  }

  @Test
  void an_unreadable_high_watermark_is_dropped() throws IOException {
    disk.delete(DATA.resolve(Kind.HIGH_WATERMARK.fileName()));
    SmallDirectory.write(disk, DATA.resolve(Kind.HIGH_WATERMARK.fileName()), new byte[] {'x'});

    repair();

    assertThat(highWatermarks.read()).isEmpty();
  }

  @Test
  void a_high_watermark_beyond_the_log_end_is_dropped() throws IOException {
    highWatermarks.write(Map.of(Lab.ORDERS, 5_000L));

    repair();

    assertThat(highWatermarks.read()).isEmpty();
  }

  @Test
  void the_high_watermark_stays_when_the_recovery_point_moves_past_a_corrupt_range()
      throws IOException {
    disk.delete(DATA.resolve(CleanShutdownMarker.FILE_NAME));
    recoveryPoints.write(Map.of(Lab.ORDERS, 2L));
    new Damage(disk).invert(LOG, (int) disk.sizeBytes(LOG) / 2 - 3);

    repair();

    assertThat(recoveryPoints.read()).containsEntry(Lab.ORDERS, 5L);
    assertThat(highWatermarks.read()).containsEntry(Lab.ORDERS, 2L);
  }

  @Test
  void a_low_high_watermark_does_not_hide_lost_records() throws IOException {
    new Damage(disk).cut(LOG, disk.sizeBytes(LOG) / 2);

    assertThat(repair().lostOffsets()).isNotEmpty();

    assertThat(highWatermarks.read()).containsEntry(Lab.ORDERS, 2L);
  }

  @Test
  void a_repaired_node_registers_as_unclean_and_knows_what_it_lacks() throws IOException {
    CleanShutdownMarker marker = new CleanShutdownMarker(disk, DATA);
    marker.write(7);
    CleanShutdownMarker.ofFsyncMode(disk, DATA).write(7);
    new Damage(disk).invert(LOG, (int) disk.sizeBytes(LOG) / 2 - 3);

    repair();

    assertThat(marker.brokerEpoch()).hasValue(-1);
    assertThat(CleanShutdownMarker.ofFsyncMode(disk, DATA).exists()).isFalse();
    assertThat(missing()).containsExactly(new OffsetRange(4, 5));
  }

  @Test
  void a_truncated_tail_stays_on_record() throws IOException {
    new Damage(disk).cut(LOG, disk.sizeBytes(LOG) / 2);

    repair();

    assertThat(missing()).containsExactly(new OffsetRange(5, 10), UNKNOWN_END);
  }

  @Test
  void a_recreated_directory_keeps_its_log_start_offset_and_its_loss() throws IOException {
    for (String name : disk.list(LOG.getParent())) {
      disk.delete(LOG.resolveSibling(name));
    }
    disk.delete(LOG.getParent());
    var orders = new TopicCatalog.TopicFacts(Lab.ORDERS_ID, 1, TopicCatalog.Cleanup.DELETE, 4096);

    repair(VerifyOptions.batches().withTopics(topic -> Optional.of(orders)));

    assertThat(missing()).containsExactly(new OffsetRange(0, 10), UNKNOWN_END);
    assertThat(disk.exists(LOG)).isTrue();
    assertThat(new OffsetCheckpoint(disk, DATA, Kind.LOG_START).read().getOrDefault(Lab.ORDERS, 0L))
        .isZero();
  }

  private List<OffsetRange> missing() throws IOException {
    return SideFile.MISSING.in(disk, LOG.getParent()).read();
  }
}
