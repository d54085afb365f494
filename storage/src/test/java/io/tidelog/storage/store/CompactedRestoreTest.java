package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.RangeRestore;
import io.tidelog.storage.heal.RangeRestore.Method;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.tools.verify.Verifier;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.testkit.CrashSweep;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Replicas compact independently. A restore must not join the states of two of them. */
class CompactedRestoreTest {
  private static final Path DATA = Path.of("/data");
  private static final Path FOLDER = DATA.resolve(Lab.ORDERS.folderName());
  private static final Map<String, String> COMPACTED =
      Map.of("segment.bytes", "160", "cleanup.policy", "compact", "delete.retention.ms", "0");
  private static final Map<String, String> LATEST = Map.of("a", "1", "b", "2", "c", "1", "d", "1");

  /** Two records in each segment. */
  private static final String[][] RECORDS = {
    {"gone", "secret"}, {"a", "1"}, {"c", "1"}, {"gone", null}, {"b", "1"}, {"b", "2"}, {"d", "1"}
  };

  private Replica source;

  @BeforeEach
  void writeTheSource() throws IOException {
    source = Replica.open(new SimDisk(0), DATA, COMPACTED);
    LogReplica.of(source.log).becomeLeader(1);
    for (String[] record : RECORDS) {
      SimpleRecord simple = new SimpleRecord(1, bytes(record[0]), bytes(record[1]));
      source.log.append(
          MemoryRecords.withRecords(Compression.NONE, simple).buffer(), 1, AppendSource.CLIENT);
    }
    source.commitAll(1);
  }

  @AfterEach
  void closeTheSource() throws IOException {
    source.close();
  }

  private static byte[] bytes(String text) {
    return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
  }

  /** The second pass removes the tombstone. */
  private static void compact(Replica replica) throws IOException {
    for (int pass = 0; pass < 2; pass++) {
      replica.store.compactor().compact(Lab.ORDERS);
      replica.scheduler.advanceMs(10);
    }
    assertThat(new String(replica.bytes().array(), StandardCharsets.ISO_8859_1))
        .doesNotContain("gone");
  }

  private void copy(SimDisk disk, boolean compacts) throws IOException {
    try (Replica copy = Replica.open(disk, DATA, COMPACTED)) {
      LogReplica.of(copy.log).becomeFollower(1);
      copy.copy(source, 1);
      if (compacts) {
        compact(copy);
      }
    }
  }

  private static void corrupt(SimDisk disk, long offset) throws IOException {
    long base = SegmentFiles.baseOffsets(disk.list(FOLDER), SegmentFiles.LOG).floor(offset);
    try (DiskFile file = disk.open(SegmentFiles.path(FOLDER, base, SegmentFiles.LOG))) {
      ByteBuffer all = ByteBuffer.allocate((int) file.sizeBytes());
      file.read(all, 0);
      int at = 0;
      while (RecordBatch.at(all, at).baseOffset() < offset) {
        at += RecordBatch.at(all, at).sizeBytes();
      }
      file.write(ByteBuffer.wrap(new byte[] {99}), at + RecordBatch.HEADER_BYTES + 2L);
    }
  }

  private static Replica openAndRead(SimDisk disk) throws IOException {
    Replica replica = Replica.open(disk, DATA, COMPACTED);
    Lab.values(replica.log);
    return replica;
  }

  private boolean restore(Replica replica, Method method) throws IOException {
    return replica.restoreFrom(source, LogHealing.of(replica.log).ranges().get(0), method);
  }

  private static Map<String, String> latest(Replica replica) throws IOException {
    assertThat(LogHealing.of(replica.log).ranges()).isEmpty();
    Map<String, String> latest = new HashMap<>();
    for (Record record : MemoryRecords.readableRecords(replica.bytes()).records()) {
      latest.compute(
          StandardCharsets.UTF_8.decode(record.key()).toString(),
          (key, old) ->
              record.hasValue() ? StandardCharsets.UTF_8.decode(record.value()).toString() : null);
    }
    return latest;
  }

  @Test
  void a_tombstone_that_the_source_has_removed_is_not_replaced_by_its_gap() throws IOException {
    SimDisk disk = new SimDisk(1);
    copy(disk, false);
    corrupt(disk, 3);
    compact(source);
    try (Replica replica = openAndRead(disk)) {
      assertThat(restore(replica, Method.IDENTICAL)).isFalse();
      assertThat(restore(replica, Method.COMPLETE)).isFalse();
      assertThat(restore(replica, Method.PREFIX)).isTrue();
      assertThat(latest(replica)).isEqualTo(LATEST);
    }
    assertThat(Verifier.verify(disk, DATA, VerifyOptions.deep()).findings()).isEmpty();
  }

  @Test
  void a_value_whose_tombstone_this_log_has_removed_does_not_come_back() throws IOException {
    SimDisk disk = new SimDisk(1);
    copy(disk, true);
    corrupt(disk, 1);
    try (Replica replica = openAndRead(disk)) {
      assertThat(LogHealing.of(replica.log).ranges().get(0).start())
          .as("the offset of the value")
          .isZero();
      assertThat(restore(replica, Method.COMPLETE)).isFalse();
      assertThat(restore(replica, Method.IDENTICAL)).isTrue();
      assertThat(latest(replica)).isEqualTo(LATEST);
    }
  }

  @Test
  void a_missing_segment_of_the_compacted_part_is_restored_with_all_of_that_part()
      throws IOException {
    SimDisk disk = new SimDisk(1);
    copy(disk, true);
    disk.delete(SegmentFiles.path(FOLDER, 0, SegmentFiles.LOG));
    try (Replica replica = openAndRead(disk)) {
      assertThat(restore(replica, Method.IDENTICAL)).isFalse();
      assertThat(restore(replica, Method.PREFIX)).isTrue();
      assertThat(latest(replica)).isEqualTo(LATEST);
    }
  }

  @Test
  void a_segment_that_ends_before_its_indexes_is_not_taken_for_a_compacted_one()
      throws IOException {
    SimDisk disk = new SimDisk(1);
    copy(disk, false);
    try (DiskFile file = disk.open(SegmentFiles.path(FOLDER, 2, SegmentFiles.LOG))) {
      file.truncate(0);
    }
    try (Replica replica = Replica.open(disk, DATA, COMPACTED)) {
      assertThat(LogHealing.of(replica.log).ranges()).containsExactly(new OffsetRange(2, 4));
    }
  }

  @Test
  void a_cut_while_the_compacted_part_is_replaced_leaves_no_mixed_state_in_service()
      throws Exception {
    byte[] uncompacted = source.bytes().array();
    compact(source);
    CrashSweep.<Long>of(
            (disk, acknowledge) -> {
              try (Replica replica = openAndRead(disk)) {
                restore(replica, Method.PREFIX);
              }
            })
        .startingWith(disk -> {
          try (Replica copy = Replica.open(disk, DATA, COMPACTED)) {
            LogReplica.of(copy.log).becomeFollower(1);
            LogReplica.of(copy.log).appendAsFollower(1, ByteBuffer.wrap(uncompacted));
          }
          corrupt(disk, 3);
        })
        .seeds(2)
        .afterEachCut((disk, acknowledged) -> {
          try (Replica replica = openAndRead(disk)) {
            for (List<OffsetRange> lost = LogHealing.of(replica.log).ranges();
                !lost.isEmpty();
                lost = LogHealing.of(replica.log).ranges()) {
              assertThat(
                      RangeRestore.keepValid(replica.log, lost.get(0), false).isPresent()
                          || restore(replica, Method.COMPLETE)
                          || restore(replica, Method.PREFIX))
                  .isTrue();
            }
            assertThat(latest(replica)).isEqualTo(LATEST);
          }
        });
  }
}
