package io.tidelog.storage.store;

import static io.tidelog.testkit.SimClock.START_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.Compression;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.checkpoint.TieredMarker;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.log.RemoteEnd;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.tier.LogTier;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** After a crash, recovery finds a log's only batch corrupt, so no batch shows a leader epoch. */
class NoValidBatchTest {
  private static final Path DATA = Path.of("/data");
  private static final Path PARTITION = DATA.resolve(Lab.ORDERS.folderName());

  private final SimDisk disk = new SimDisk(1);

  private SimDisk crashAndCorrupt(PartitionLog log) throws IOException {
    log.flush();
    SimDisk crashed = disk.restart(1);
    Path segment = SegmentFiles.path(PARTITION, log.view().end() - 1, SegmentFiles.LOG);
    try (DiskFile file = crashed.open(segment)) {
      file.write(ByteBuffer.wrap(new byte[] {'!'}), crashed.sizeBytes(segment) - 2);
    }
    return crashed;
  }

  @Test
  void a_single_node_serves_its_next_records_after_another_restart() throws IOException {
    PartitionLog log = Lab.open(disk, DATA, Map.of()).orders();
    Lab.append(log, START_MS, "corrupt");
    SimDisk crashed = crashAndCorrupt(log);

    try (Lab lab = Lab.open(crashed, DATA, Map.of()).harmed()) {
      Lab.append(lab.orders(), START_MS, "next");
    }

    try (Lab lab = Lab.open(crashed, DATA, Map.of()).harmed()) {
      assertThat(Lab.values(lab.orders())).containsExactly("next");
      assertThat(lab.orders().view().start()).isZero();
    }
  }

  @Test
  void a_replica_does_not_rely_on_the_epoch_that_it_guesses() throws IOException {
    PartitionLog log = Replica.open(disk, DATA, Map.of()).log;
    LogReplica.of(log).becomeLeader(5);
    log.append(Lab.batch(Compression.NONE, START_MS, "corrupt"), 5, AppendSource.CLIENT);

    try (Replica replica = Replica.open(crashAndCorrupt(log), DATA, Map.of())) {
      assertThat(replica.log.epochAt(0)).isNotEqualTo(RecordBatch.NO_LEADER_EPOCH);
      assertThat(LogHealing.of(replica.log).hasOpenEnd()).isTrue();
    }
  }

  @Test
  void a_tiered_log_leaves_its_lost_epochs_to_the_remote_segments() throws IOException {
    PartitionLog log = Lab.open(disk, DATA, Map.of("segment.bytes", "100")).orders();
    Lab.append(log, START_MS, "remote");
    Lab.append(log, START_MS, "corrupt");
    SimDisk crashed = crashAndCorrupt(log);
    new TieredMarker(crashed, PARTITION).create();
    crashed.delete(SegmentFiles.path(PARTITION, 0, SegmentFiles.LOG));
    crashed.delete(PARTITION.resolve(LeaderEpochCheckpoint.FILE_NAME));

    try (Lab lab = Lab.open(crashed, DATA, Map.of()).harmed()) {
      assertThat(lab.orders().view().start()).isZero();
      assertThat(lab.orders().view().end()).isEqualTo(2);
      assertThat(lab.orders().latestEpoch()).isEqualTo(RecordBatch.NO_LEADER_EPOCH);
    }
  }

  @Test
  void a_tiered_replica_that_has_lost_its_local_records_takes_the_remote_epochs()
      throws IOException {
    try (Replica replica = Replica.open(disk, DATA, Map.of("segment.bytes", "100"))) {
      LogReplica.of(replica.log).becomeLeader(5);
      replica.log.append(Lab.batch(Compression.NONE, START_MS, "remote"), 5, AppendSource.CLIENT);
      replica.log.append(Lab.batch(Compression.NONE, START_MS, "lost"), 5, AppendSource.CLIENT);
    }
    new TieredMarker(disk, PARTITION).create();
    disk.delete(SegmentFiles.path(PARTITION, 0, SegmentFiles.LOG));
    disk.delete(PARTITION.resolve(LeaderEpochCheckpoint.FILE_NAME));
    try (DiskFile file = disk.open(SegmentFiles.path(PARTITION, 1, SegmentFiles.LOG))) {
      file.truncate(0);
    }

    try (Replica replica = Replica.open(disk, DATA, Map.of())) {
      LogTier.of(replica.log).restoreEpochs(new RemoteEnd(1, List.of(new EpochEntry(5, 0)), null));

      assertThat(replica.log.epochAt(0)).isEqualTo(5);
      assertThat(LogHealing.of(replica.log).hasOpenEnd()).isTrue();
    }
  }
}
