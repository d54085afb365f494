package io.tidelog.storage.journal;

import static io.tidelog.storage.journal.JournalRound.BLOCK_BYTES;
import static io.tidelog.storage.journal.Node.FIRST;
import static io.tidelog.storage.journal.Script.EVENTS;
import static io.tidelog.storage.journal.Script.ORDERS;
import static io.tidelog.storage.journal.Script.OTHER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.DiskFullException;
import io.tidelog.record.Compression;
import io.tidelog.storage.checkpoint.CleanShutdownMarker;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.journal.Node.Role;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.store.ManualScheduler;
import io.tidelog.testkit.Sample;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What startup makes of a journal, or of segments, that have changed since a power cut. */
@Tag("windows")
@Tag("simulated")
class JournalDamageTest {
  private static final Path A = FIRST.resolve(JournalFiles.NAMES.get(0));
  private static final Path B = FIRST.resolve(JournalFiles.NAMES.get(1));
  private static final Path FOLDER = FIRST.resolve(ORDERS.folderName());
  private static final Path SEGMENT = SegmentFiles.path(FOLDER, 0, SegmentFiles.LOG);
  private static final List<TopicPartition> LOGS = List.of(ORDERS, EVENTS, OTHER);

  /** The segments have synced so many records of each log, and only a journal has the others. */
  private static final int SYNCED = 2;

  private static final int RECORDS = 6;

  enum Harm {
    CORRUPT_ROUND,
    ERASED_ROUND,
    CORRUPT_FIRST_BLOCK,
    TRUNCATED,
    EMPTIED,
    MISSING_FILE,
    MISSING_SPARE_FILE,
    MISSING_FILES,
    FOREIGN,
    NOT_IN_META_PROPERTIES
  }

  private static SimDisk afterCut(Role role, long seed) throws IOException {
    SimDisk disk = JournalCrashTest.prepared(role, seed);
    Node node = new Node(disk, role, Node.SMALL_FILE_BYTES, seed);
    node.store.partitions().forEach(node::takeRole);
    for (int i = 0; i < RECORDS; i++) {
      for (TopicPartition partition : LOGS) {
        node.append(node.log(partition), "k:" + i + "x".repeat(300));
      }
      node.scheduler.runDue();
    }
    assertThat(node.counts().rounds()).isEqualTo(RECORDS - SYNCED);
    SimDisk image = disk.worstCrashImage();
    for (TopicPartition partition :
        LOGS) { // Also without what the disk has written back by chance.
      Path segment = SegmentFiles.path(node.log(partition).directory(), 0, SegmentFiles.LOG);
      truncate(image, segment, disk.sizeBytes(segment) / RECORDS * SYNCED);
    }
    return image;
  }

  private static SimDisk harmed(Role role, Harm harm) throws IOException {
    SimDisk disk = afterCut(role, 1);
    switch (harm) {
      case CORRUPT_ROUND -> flipBit(disk, A, 2 * BLOCK_BYTES + 200);
      case ERASED_ROUND -> write(disk, A, BLOCK_BYTES, ByteBuffer.allocate(BLOCK_BYTES));
      case CORRUPT_FIRST_BLOCK -> flipBit(disk, A, 15);
      case TRUNCATED -> truncate(disk, A, 3 * BLOCK_BYTES);
      case EMPTIED -> truncate(disk, A, 0);
      case MISSING_FILE -> disk.delete(A);
      case MISSING_SPARE_FILE -> disk.delete(B);
      case MISSING_FILES -> {
        disk.delete(A);
        disk.delete(B);
      }
      case FOREIGN -> {
        SimDisk other = afterCut(role, 2);
        write(disk, A, 0, bytesOf(other, A));
        write(disk, B, 0, bytesOf(other, B));
      }
      case NOT_IN_META_PROPERTIES ->
          MetaProperties.read(disk, FIRST)
              .orElseThrow()
              .withJournalId(Optional.empty())
              .write(disk, FIRST);
    }
    return disk.restart(1);
  }

  static Stream<Arguments> harms() {
    return Stream.of(Role.SINGLE_NODE, Role.FOLLOWER)
        .flatMap(role -> Stream.of(Harm.values()).map(harm -> Arguments.of(role, harm)));
  }

  @ParameterizedTest
  @MethodSource("harms")
  void damage_makes_the_logs_of_its_directory_doubtful_and_the_files_are_kept(Role role, Harm harm)
      throws IOException {
    SimDisk disk = harmed(role, harm);
    List<ByteBuffer> found = journalBytes(disk);

    try (Node node = new Node(disk, role)) {
      assertThat(node.events).anyMatch(event -> event.contains("each log in /first may lack"));
      requireDoubt(node);
    }

    assertThat(journalBytes(disk)).isEqualTo(found);
    assertThat(Node.journalFiles(disk, FIRST)).allMatch(name -> name.endsWith(".cut"));
    try (Node node = new Node(disk, role)) {
      assertThat(node.events).noneMatch(event -> event.contains("may lack"));
      requireDoubt(node);
    }
  }

  @ParameterizedTest
  @MethodSource("harms")
  void no_power_cut_during_startup_takes_the_doubt_or_the_files(Role role, Harm harm)
      throws IOException {
    SimDisk harmed = harmed(role, harm);
    SimDisk whole = harmed.snapshot();
    new Node(whole, role);
    for (int change :
        Sample.oneIn(40).variant(harm.ordinal()).of((int) whole.changes()).toArray()) {
      SimDisk disk = harmed.snapshot();
      disk.cutPowerAtChange(change + 1L);
      JournalCrashTest.runUntilCut(disk, () -> new Node(disk, role));
      SimDisk restarted = disk.crash(change);
      try (Node node = new Node(restarted, role)) {
        requireDoubt(node);
      }
      assertThat(journalBytes(restarted)).containsExactlyInAnyOrderElementsOf(journalBytes(harmed));
    }
  }

  private static void requireDoubt(Node node) {
    for (TopicPartition partition : LOGS) {
      boolean isAffected = !partition.equals(OTHER);
      assertThat(Node.isDoubtful(node.log(partition))).as("%s", partition).isEqualTo(isAffected);
      assertThat(node.log(partition).view().end()).isEqualTo(isAffected ? SYNCED : RECORDS);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"SINGLE_NODE", "FOLLOWER"})
  void a_torn_last_round_is_ordinary(Role role) throws IOException {
    for (int sector = 0; sector < 2; sector++) {
      SimDisk disk = afterCut(role, 1);
      write(disk, A, (RECORDS - SYNCED) * BLOCK_BYTES + sector * 512, ByteBuffer.allocate(512));

      try (Node node = new Node(disk, role)) {
        assertThat(node.log(ORDERS).view().end()).isEqualTo(RECORDS - 1);
        assertThat(node.store.partitions()).noneMatch(Node::isDoubtful);
        assertThat(Node.journalFiles(disk, FIRST)).isEmpty();
      }
    }
  }

  /** As if an operator had copied the segment from another replica. */
  @ParameterizedTest(name = "that begins at record {0}")
  @ValueSource(ints = {0, SYNCED - 1, SYNCED})
  void a_replay_overwrites_no_other_valid_batch(int record) throws IOException {
    SimDisk disk = afterCut(Role.SINGLE_NODE, 1);
    ByteBuffer other = Lab.batch(Compression.NONE, SimClock.START_MS, "y".repeat(3000));
    other.putLong(0, record).putInt(12, 1);
    write(disk, SEGMENT, disk.sizeBytes(SEGMENT) / SYNCED * record, other);

    requireUntouched(disk, "has another batch");
  }

  @Test
  void a_node_with_a_damaged_journal_does_not_claim_its_last_broker_epoch() throws IOException {
    assertThat(previousEpoch(afterCut(Role.FOLLOWER, 1))).isEqualTo(7);
    assertThat(previousEpoch(harmed(Role.FOLLOWER, Harm.MISSING_FILES))).isEqualTo(-1);
  }

  private static long previousEpoch(SimDisk disk) throws IOException {
    for (Path directory : Node.DIRECTORIES) {
      CleanShutdownMarker.ofFsyncMode(disk, directory).write(7);
    }
    try (Node node = new Node(disk, Role.FOLLOWER)) {
      return node.store.brokerEpoch().previous();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"SINGLE_NODE", "FOLLOWER"})
  void a_full_disk_does_not_take_the_doubt(Role role) throws IOException {
    SimDisk disk = harmed(role, Harm.MISSING_FILES);
    Disk fullForLogs =
        new AlteredDisk(disk) {
          @Override
          void write(DiskFile file, ByteBuffer source, long position) throws IOException {
            if (file.path().toString().contains("-offsets-checkpoint")) {
              throw new DiskFullException(file.path(), null);
            }
            super.write(file, source, position);
          }
        };

    assertThatThrownBy(() -> new Node(fullForLogs, role)).isInstanceOf(DiskFullException.class);

    try (Node node = new Node(disk.restart(1), role)) {
      requireDoubt(node);
    }
  }

  @Test
  void a_replay_leaves_no_hole() throws IOException {
    SimDisk disk = afterCut(Role.SINGLE_NODE, 1);
    truncate(disk, SEGMENT, disk.sizeBytes(SEGMENT) / SYNCED);

    requireUntouched(disk, "but had synced");
  }

  @Test
  void a_replay_writes_to_no_other_topic_of_the_same_name() throws IOException {
    SimDisk disk = afterCut(Role.SINGLE_NODE, 1);
    new PartitionMetadata(disk, FOLDER).write(new TopicId(-5, 77_777));

    requireUntouched(disk, "another topic");
  }

  private static void requireUntouched(SimDisk disk, String reason) throws IOException {
    ByteBuffer before = bytesOf(disk, SEGMENT);

    JournalReplay replay = replay(disk);

    assertThat(bytesOf(disk, SEGMENT).equals(before)).as("the segment is unchanged").isTrue();
    assertThat(replay.conflicts()).containsOnlyKeys(ORDERS);
    assertThat(replay.conflicts().get(ORDERS)).contains(reason);
    requireDoubtOnlyInOrders(disk, Role.SINGLE_NODE);
  }

  @ParameterizedTest
  @EnumSource(names = {"SINGLE_NODE", "FOLLOWER"})
  void a_replay_creates_no_file(Role role) throws IOException {
    SimDisk disk = afterCut(role, 1);
    disk.delete(SEGMENT);
    List<String> names = disk.list(FOLDER);

    replay(disk);

    assertThat(disk.list(FOLDER)).isEqualTo(names);
    requireDoubtOnlyInOrders(disk, role);
  }

  @Test
  void a_replay_repairs_a_corrupt_batch_of_which_it_has_a_copy() throws IOException {
    SimDisk disk = afterCut(Role.SINGLE_NODE, 1);
    long syncedBytes = disk.sizeBytes(SEGMENT);
    replay(disk);
    ByteBuffer whole = bytesOf(disk, SEGMENT);
    flipBit(disk, SEGMENT, (int) syncedBytes + 100);

    assertThat(replay(disk).conflicts()).isEmpty();

    assertThat(bytesOf(disk, SEGMENT)).isEqualTo(whole);
  }

  private static void requireDoubtOnlyInOrders(SimDisk disk, Role role) throws IOException {
    try (Node node = new Node(disk, role)) {
      assertThat(node.store.partitions())
          .filteredOn(Node::isDoubtful)
          .containsOnly(node.log(ORDERS));
      assertThat(node.log(EVENTS).view().end()).isEqualTo(RECORDS);
      assertThat(Node.journalFiles(disk, FIRST)).hasSize(2).allMatch(name -> name.endsWith(".cut"));
    }
  }

  private static JournalReplay replay(Disk disk) throws IOException {
    Platform platform = new ManualScheduler(new SimClock()).platform();
    return JournalReplay.run(new JournalFiles(disk, FIRST), platform, 1);
  }

  private static List<ByteBuffer> journalBytes(Disk disk) throws IOException {
    List<ByteBuffer> files = new ArrayList<>();
    for (String name : Node.journalFiles(disk, FIRST)) {
      files.add(bytesOf(disk, FIRST.resolve(name)));
    }
    return files;
  }

  private static ByteBuffer bytesOf(Disk disk, Path file) throws IOException {
    return disk.readFirst(file, Integer.MAX_VALUE);
  }

  private static void flipBit(Disk disk, Path file, int position) throws IOException {
    byte flipped = (byte) (bytesOf(disk, file).get(position) ^ 4);
    write(disk, file, position, ByteBuffer.wrap(new byte[] {flipped}));
  }

  private static void write(Disk disk, Path path, long position, ByteBuffer bytes)
      throws IOException {
    try (DiskFile file = disk.open(path)) {
      file.write(bytes, position);
    }
  }

  private static void truncate(Disk disk, Path path, long sizeBytes) throws IOException {
    try (DiskFile file = disk.open(path)) {
      file.truncate(sizeBytes);
    }
  }
}
