package io.tidelog.storage.store;

import io.tidelog.disk.Disk;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.RangeRestore;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.testkit.SimClock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** A store of a cluster with one partition, and the fetches between two of them. */
final class Replica implements AutoCloseable {
  final Path directory;
  final ManualScheduler scheduler;
  final List<String> events = new ArrayList<>();
  final LogStore store;
  final PartitionLog log;

  private Replica(Disk disk, Path directory, Map<String, String> configs, boolean isFsync)
      throws IOException {
    SimClock clock = new SimClock();
    LogSettings settings = LogSettings.of(configs);
    this.directory = directory;
    this.scheduler = new ManualScheduler(clock);
    this.store =
        LogStore.open(
            List.of(directory),
            StoreSettings.of(partition -> settings, 3_000, 300_000, 60_000, 1)
                .withReservedBytes(0)
                .withTopicIds(partition -> Lab.ORDERS_ID)
                .inCluster(new ReplicaSettings(5_000, isFsync)),
            new Surroundings(
                disk,
                clock,
                new SplittableRandom(7),
                scheduler,
                (kind, sentence) -> events.add(sentence)));
    this.log =
        store.find(Lab.ORDERS).isPresent()
            ? store.find(Lab.ORDERS).orElseThrow()
            : store.create(Lab.ORDERS, Lab.ORDERS_ID, settings);
  }

  static Replica open(Disk disk, Path directory, Map<String, String> configs) throws IOException {
    return new Replica(disk, directory, configs, false);
  }

  static Replica inFsyncMode(Disk disk, Path directory) throws IOException {
    return new Replica(disk, directory, Map.of(), true);
  }

  /** Fetches to the end of the leader's log, and takes its high watermark. */
  void copy(Replica leader, int leaderEpoch) throws IOException {
    while (log.view().end() < leader.log.view().end()) {
      LogReplica.of(log)
          .appendAsFollower(leaderEpoch, Lab.bytesAt(leader.log, log.view().end(), 1_000));
    }
    LogReplica.of(log).raiseHighWatermark(leaderEpoch, leader.log.view().highWatermark());
  }

  /** Restores all lost ranges in small fetches. */
  void restoreFrom(Replica other) throws IOException {
    while (!LogHealing.of(log).ranges().isEmpty()) {
      OffsetRange lost = LogHealing.of(log).ranges().get(0);
      if (RangeRestore.keepValid(log, lost, false).isEmpty()
          && !restoreFrom(other, lost, RangeRestore.Method.COMPLETE)) {
        throw new AssertionError(lost + " was not restored");
      }
    }
  }

  /** One attempt. Returns whether it has restored anything. */
  boolean restoreFrom(Replica other, OffsetRange lost, RangeRestore.Method method)
      throws IOException {
    try (RangeRestore restore = RangeRestore.begin(log, lost, method)) {
      if (restore == null) {
        return false;
      }
      boolean wantsMore = true;
      while (wantsMore) {
        wantsMore =
            restore.accept(
                Lab.bytesAt(other.log, restore.fetchOffset(), 200),
                other.log.view().highWatermark());
      }
      return !restore.end().isEmpty();
    }
  }

  void commitAll(int leaderEpoch) {
    LogReplica.of(log).raiseHighWatermark(leaderEpoch, log.view().end());
  }

  /** All batches, joined. */
  ByteBuffer bytes() throws IOException {
    ByteBuffer all = ByteBuffer.allocate((int) log.sizeBytes());
    for (long offset = log.view().start(); offset < log.view().end(); ) {
      ByteBuffer piece = Lab.bytesAt(log, offset, Integer.MAX_VALUE);
      offset = Lab.addEntries(piece, offset, new ArrayList<>());
      all.put(piece);
    }
    return all.flip();
  }

  @Override
  public void close() throws IOException {
    store.close();
  }
}
