package io.tidelog.storage.journal;

import io.tidelog.disk.Disk;
import io.tidelog.record.Compression;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.store.CleanerSettings;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.ManualScheduler;
import io.tidelog.storage.store.ReplicaSettings;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.SimClock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;

/** A store with two data directories and their journals, whose background work the test runs. */
final class Node implements AutoCloseable {
  static final Path FIRST = Path.of("/first");
  static final Path SECOND = Path.of("/second");
  static final List<Path> DIRECTORIES = List.of(FIRST, SECOND);
  static final TopicId TOPIC_ID = new TopicId(11, 12);

  /** Such a journal starts at the first small flush, and laps after twelve rounds. */
  static final int SMALL_FILE_BYTES = 64 << 10;

  static final long PERIOD_MS = 60_000;

  private static final int LEADER_EPOCH_AT = 12;
  private static final LogSettings PLAIN = settings("delete", "6000");
  private static final LogSettings COMPACTED = settings("compact", "6000");
  private static final LogSettings LARGE = settings("delete", "100000000");

  final Role role;
  final ManualScheduler scheduler;
  final LogStore store;
  final List<String> events = new ArrayList<>();
  private int epoch = 1;

  enum Role {
    SINGLE_NODE,
    LEADER,
    FOLLOWER
  }

  private static LogSettings settings(String policy, String segmentBytes) {
    return LogSettings.of(
        Map.of(
            "tidelog.durability",
            "fsync",
            "cleanup.policy",
            policy,
            "segment.bytes",
            segmentBytes,
            "file.delete.delay.ms",
            "1000"));
  }

  static LogSettings settingsOf(TopicPartition partition) {
    return switch (partition.topic()) {
      case "table" -> COMPACTED;
      case "large" -> LARGE;
      default -> PLAIN;
    };
  }

  /** Writes what a broker writes before it opens its store. */
  static void format(Disk disk) throws IOException {
    for (Path directory : DIRECTORIES) {
      disk.createDirectories(directory);
      disk.syncDirectory(directory.getParent());
      new MetaProperties("cluster", 1, Optional.empty(), Map.of()).write(disk, directory);
    }
  }

  Node(Disk disk, Role role) throws IOException {
    this(disk, role, SMALL_FILE_BYTES, 7);
  }

  /**
   * @param fileBytes 0 for no journal
   * @param seed decides the ids of the journals
   */
  Node(Disk disk, Role role, int fileBytes, long seed) throws IOException {
    SimClock clock = new SimClock();
    StoreSettings settings =
        StoreSettings.of(Node::settingsOf, 3_000, 300_000, PERIOD_MS, 1)
            .withReservedBytes(0)
            .withTopicIds(_ -> TOPIC_ID)
            .withCleaner(
                new CleanerSettings(
                    CleanerSettings.Schedule.ON_REQUEST, 1, 16384, 0.9, 8192, 1e9, 60_000));
    this.role = role;
    this.scheduler = new ManualScheduler(clock);
    this.store =
        LogStore.open(
            DIRECTORIES,
            role == Role.SINGLE_NODE
                ? settings
                : settings.inCluster(new ReplicaSettings(5_000, true)),
            new Surroundings(
                disk,
                clock,
                new SplittableRandom(seed),
                scheduler,
                (_, sentence) -> events.add(sentence)));
    if (fileBytes > 0) {
      store.journals().use(fileBytes, PERIOD_MS);
    }
  }

  PartitionLog log(TopicPartition partition) {
    return store.find(partition).orElseThrow();
  }

  PartitionLog create(TopicPartition partition, TopicId id, Path directory) throws IOException {
    store.place(partition, directory);
    PartitionLog log = store.create(partition, id, settingsOf(partition));
    takeRole(log);
    return log;
  }

  void takeRole(PartitionLog log) {
    switch (role) {
      case SINGLE_NODE -> {}
      case LEADER -> LogReplica.of(log).becomeLeader(epoch);
      case FOLLOWER -> LogReplica.of(log).becomeFollower(epoch);
    }
  }

  void nextEpoch() {
    epoch++;
    store.partitions().stream().filter(log -> !log.isClosed()).forEach(this::takeRole);
  }

  /** Appends one record, and asks for its sync as a broker does. */
  void append(PartitionLog log, String value) throws IOException {
    ByteBuffer batch = Lab.batch(Compression.NONE, SimClock.START_MS, value);
    if (role != Role.FOLLOWER) {
      log.append(batch, epoch, AppendSource.CLIENT);
      return;
    }
    batch.putLong(0, log.view().end()).putInt(LEADER_EPOCH_AT, epoch);
    LogReplica.of(log).appendAsFollower(epoch, batch);
    if (log.syncs().tryJournal().isEmpty()) {
      log.syncs().flushSoon();
    }
  }

  /** The offset below which a producer or a leader may have an acknowledgement. */
  long acknowledgedEnd(PartitionLog log) {
    return Math.max(log.view().highWatermark(), log.syncs().durableEnd());
  }

  void commit(PartitionLog log) {
    if (role != Role.SINGLE_NODE) {
      LogReplica.of(log).raiseHighWatermark(epoch, log.syncs().durableEnd());
    }
  }

  void truncate(PartitionLog log, long offset) throws IOException {
    if (role == Role.SINGLE_NODE) {
      log.truncateTo(offset);
    } else {
      LogReplica.of(log).truncateAsFollower(epoch, offset);
    }
  }

  void restart(PartitionLog log, long offset) throws IOException {
    LogReplica.of(log).restartAt(epoch, offset);
  }

  JournalCounts counts() {
    return store.journals().counts().get(FIRST);
  }

  /** Whether a log says that it may lack records. */
  static boolean isDoubtful(PartitionLog log) {
    return LogHealing.of(log).isEndUnknown()
        || !LogHealing.of(log).ranges().isEmpty()
        || LogLosses.of(log).hasRestarted();
  }

  /** The names of the files of a directory's journal, also of those that are set aside. */
  static List<String> journalFiles(Disk disk, Path directory) throws IOException {
    return disk.list(directory).stream()
        .filter(name -> name.startsWith(JournalFiles.PREFIX))
        .toList();
  }

  @Override
  public void close() throws IOException {
    store.close();
  }
}
