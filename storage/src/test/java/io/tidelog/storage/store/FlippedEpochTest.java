package io.tidelog.storage.store;

import static io.tidelog.testkit.SimClock.START_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.Compression;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A batch's leader epoch is outside its CRC. A wrong one costs neither records nor the history. */
class FlippedEpochTest {
  private static final Path DATA = Path.of("/data");
  private static final Path FOLDER = DATA.resolve(Lab.ORDERS.folderName());
  private static final Map<String, String> SMALL = Map.of("segment.bytes", "250");

  /** By offset; each batch has one record. */
  private static final List<Integer> EPOCHS = List.of(2, 2, 2, 2, 2, 3, 3, 3, 3, 6, 6, 6, 7);

  private static final int CURRENT = 9;
  private static final int LAST = EPOCHS.size() - 1;

  private static ByteBuffer batch(long offset, int epoch) {
    ByteBuffer bytes = Lab.batch(Compression.NONE, START_MS, "v");
    RecordBatch.at(bytes, 0).stampBaseOffset(offset);
    RecordBatch.at(bytes, 0).stampLeaderEpoch(epoch);
    return bytes;
  }

  private static Replica follower(SimDisk disk, List<Integer> epochs) throws IOException {
    Replica replica = Replica.open(disk, DATA, SMALL);
    LogReplica.of(replica.log).becomeFollower(CURRENT);
    for (int offset = 0; offset < epochs.size(); offset++) {
      LogReplica.of(replica.log).appendAsFollower(CURRENT, batch(offset, epochs.get(offset)));
    }
    replica.commitAll(CURRENT);
    return replica;
  }

  private static SimDisk stopped(List<Integer> epochs) throws IOException {
    SimDisk disk = new SimDisk(1);
    follower(disk, epochs).close();
    return disk;
  }

  /** Leaves what a kill does before the first flush: only the batches have the epochs. */
  private static SimDisk killed() throws IOException {
    SimDisk disk = stopped(EPOCHS);
    disk.delete(FOLDER.resolve(LeaderEpochCheckpoint.FILE_NAME));
    for (String name : disk.list(DATA)) {
      if (name.endsWith("checkpoint") || name.contains("cleanshutdown")) {
        disk.delete(DATA.resolve(name));
      }
    }
    return disk;
  }

  private static void flip(SimDisk disk, long offset, int bit) throws IOException {
    long base = SegmentFiles.baseOffsets(disk.list(FOLDER), SegmentFiles.LOG).floor(offset);
    long at = (offset - base) * batch(0, 0).remaining() + RecordBatch.PARTITION_LEADER_EPOCH_AT;
    try (DiskFile file = disk.open(SegmentFiles.path(FOLDER, base, SegmentFiles.LOG))) {
      ByteBuffer field = ByteBuffer.allocate(Integer.BYTES);
      file.read(field, at);
      file.write(field.putInt(0, field.getInt(0) ^ (1 << bit)).flip(), at);
    }
  }

  private static List<Integer> served(PartitionLog log) throws IOException {
    List<Integer> epochs = new ArrayList<>();
    for (long offset = 0; offset < log.view().end(); offset++) {
      epochs.add(RecordBatch.at(Lab.bytesAt(log, offset, 1), 0).leaderEpoch());
    }
    return epochs;
  }

  private static List<Integer> history(PartitionLog log) {
    return LongStream.range(0, log.view().end()).mapToObj(log::epochAt).toList();
  }

  /** At the border of two epochs, a flip of a low bit can leave the epochs in order. */
  private static boolean isImpossible(int offset, int bit) {
    int epoch = EPOCHS.get(offset) ^ (1 << bit);
    return epoch < (offset == 0 ? 0 : EPOCHS.get(offset - 1))
        || epoch > (offset == LAST ? CURRENT : EPOCHS.get(offset + 1));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 8, 31})
  void a_leader_corrects_an_impossible_epoch_before_it_serves_the_batch(int bit)
      throws IOException {
    for (int offset = 0; offset <= LAST; offset++) {
      if (isImpossible(offset, bit)) {
        SimDisk disk = stopped(EPOCHS);
        flip(disk, offset, bit);
        try (Replica leader = Replica.open(disk, DATA, SMALL)) {
          LogReplica.of(leader.log).becomeLeader(CURRENT);

          assertThat(served(leader.log)).as("offset %d", offset).isEqualTo(EPOCHS);
          assertThat(leader.events).singleElement().asString().contains("impossible leader epoch");
          assertThat(LogHealing.of(leader.log).ranges()).isEmpty();
        }
      }
    }
  }

  @Test
  void a_batch_that_contains_the_log_start_offset_is_corrected() throws IOException {
    SimDisk disk = new SimDisk(1);
    try (Replica leader = Replica.open(disk, DATA, SMALL)) {
      LogReplica.of(leader.log).becomeLeader(1);
      Lab.append(leader.log, START_MS, "deleted", "kept");
      Lab.append(leader.log, START_MS, "next");
      leader.commitAll(1);
      leader.log.advanceStart(1);
    }
    flip(disk, 0, 1);
    try (Replica leader = Replica.open(disk, DATA, SMALL)) {
      LogReplica.of(leader.log).becomeLeader(CURRENT);
      assertThat(RecordBatch.at(Lab.bytesAt(leader.log, 1, 1), 0).leaderEpoch()).isOne();
    }
  }

  /** Compaction leaves such gaps. */
  @Test
  void the_first_batch_of_a_segment_that_begins_with_a_gap_is_corrected() throws IOException {
    SimDisk disk = new SimDisk(1);
    long base;
    try (Replica follower = follower(disk, Collections.nCopies(5, 3))) {
      base = follower.log.view().end();
      follower.log.rollIfNotEmpty();
      LogReplica.of(follower.log).appendAsFollower(CURRENT, batch(base + 2, 3));
      LogReplica.of(follower.log).appendAsFollower(CURRENT, batch(base + 3, 3));
      follower.commitAll(CURRENT);
    }
    flip(disk, base, 1);
    try (Replica leader = Replica.open(disk, DATA, SMALL)) {
      LogReplica.of(leader.log).becomeLeader(CURRENT);
      assertThat(RecordBatch.at(Lab.bytesAt(leader.log, base + 2, 1), 0).leaderEpoch())
          .isEqualTo(3);
    }
  }

  @Test
  void a_batch_that_was_read_before_the_current_epoch_was_known_is_checked_again()
      throws IOException {
    SimDisk disk = stopped(EPOCHS);
    flip(disk, LAST, 8);
    try (Replica replica = Replica.open(disk, DATA, SMALL)) {
      served(replica.log); // As for another replica that heals.
      LogReplica.of(replica.log).becomeLeader(CURRENT);

      assertThat(served(replica.log)).isEqualTo(EPOCHS);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {8, 30})
  void recovery_does_not_keep_an_epoch_that_is_too_high(int bit) throws IOException {
    for (int offset = 0; offset <= LAST; offset++) {
      requireRecovered(offset, bit);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 6, 7, 10})
  void recovery_does_not_learn_from_a_flip_within_an_epoch(int offset) throws IOException {
    for (int bit : List.of(0, 1, 31)) {
      // In 2, 3, 2, 3 either of the inner batches may be the wrong one.
      if ((EPOCHS.get(offset) ^ (1 << bit)) != EPOCHS.get(offset + 2)) {
        requireRecovered(offset, bit);
      }
    }
  }

  private static void requireRecovered(int offset, int bit) throws IOException {
    SimDisk disk = killed();
    flip(disk, offset, bit);
    try (Replica replica = Replica.open(disk, DATA, SMALL)) {
      LogReplica.of(replica.log).becomeFollower(CURRENT);
      assertThat(history(replica.log)).as("offset %d, bit %d", offset, bit).isEqualTo(EPOCHS);

      LogHealing.of(replica.log).distrust();
      assertThat(served(replica.log)).as("offset %d, bit %d", offset, bit).isEqualTo(EPOCHS);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2, 7, Integer.MIN_VALUE + 3})
  void a_follower_that_is_sent_an_impossible_epoch_keeps_its_history(int wrong) throws IOException {
    List<Integer> sent = new ArrayList<>(EPOCHS);
    sent.set(7, wrong);
    try (Replica follower = follower(new SimDisk(1), sent)) {
      assertThat(history(follower.log)).isEqualTo(EPOCHS);

      LogHealing.of(follower.log).distrust();
      assertThat(served(follower.log)).isEqualTo(EPOCHS);
    }
  }

  @Test
  void a_wrong_checkpoint_changes_no_batch() throws IOException {
    for (List<EpochEntry> wrong :
        List.of(
            List.of(new EpochEntry(2, 0)),
            List.of(new EpochEntry(8, 0)),
            List.of(new EpochEntry(2, 0), new EpochEntry(3, 6), new EpochEntry(6, 8)),
            List.of(new EpochEntry(0, 0), new EpochEntry(3, 4), new EpochEntry(5, 12)))) {
      SimDisk disk = stopped(EPOCHS);
      new LeaderEpochCheckpoint(disk, FOLDER).write(wrong);
      try (Replica leader = Replica.open(disk, DATA, SMALL)) {
        LogReplica.of(leader.log).becomeLeader(CURRENT);

        assertThat(served(leader.log)).as("%s", wrong).isEqualTo(EPOCHS);
        assertThat(leader.events).isEmpty();
      }
    }
  }

  @Test
  void epochs_that_are_absent_or_start_over_are_copied_and_served_as_they_are() throws IOException {
    List<Integer> epochs = List.of(-1, -1, 5, 5, -1, 5, 5, 0, 0, 1);
    try (Replica leader = Replica.open(stopped(epochs), DATA, SMALL)) {
      LogReplica.of(leader.log).becomeLeader(2);

      assertThat(served(leader.log)).isEqualTo(epochs);
      assertThat(history(leader.log)).endsWith(0, 0, 1);
    }
  }

  @Test
  void a_single_node_serves_the_records_and_leaves_the_batch_to_repair() throws IOException {
    SimDisk disk = killed();
    flip(disk, 7, 8);
    try (Lab lab = Lab.open(disk, DATA, SMALL)) {
      PartitionLog log = lab.harmed().orders();
      log.append(batch(0, 0), 7, AppendSource.CLIENT);

      assertThat(served(log)).hasSize(EPOCHS.size() + 1).contains(3 + 256);
      assertThat(history(log).subList(0, EPOCHS.size())).isEqualTo(EPOCHS);
    }
  }
}
