package io.tidelog.backup.restore;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.CloneCheckpoint;
import io.tidelog.backup.format.LogCopy;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.format.RestoreMark;
import io.tidelog.backup.format.Run;
import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskLock;
import io.tidelog.disk.DiskLockedException;
import io.tidelog.disk.NewDirectory;
import io.tidelog.metadata.Ids;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.runtime.ParallelWork;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.storage.view.SegmentInfo;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.zip.CRC32C;

/**
 * The data directory of a clone, which each round brings to a later point. These invariants hold:
 *
 * <ol>
 *   <li>Its logs durably have every run of its {@link CloneCheckpoint}. So the checkpoint shrinks
 *       before a log is truncated, and grows after a log is flushed.
 *   <li>A pack is deleted only when the checkpoint has its runs.
 *   <li>A round keeps only what the checkpoint lists. So the abort markers and committed offsets
 *       that made the last round servable never precede a record of the source.
 *   <li>It has no identity while it changes, and never changes after a broker has served it.
 *       Tidelog removes the checkpoint at startup. Kafka and other commands change the fingerprint.
 * </ol>
 *
 * <p>A round is one more restore point. The directory keeps the last point's list of runs in place
 * of their packs, so the copier decides what is still valid, as for any backup.
 */
public final class CloneDirectory {
  /** About this much is both in the store and in the directory. */
  public static final long OVERLAP_BYTES = 256 << 20;

  /** What the next round reads again of a log, to reopen a transaction that this one aborts. */
  private static final long MAX_REPLAY_BYTES = 4 << 20;

  private static final int FLUSH_THREADS = 16;

  private final Disk disk;
  private final Path directory;
  private final Archive archive;
  private final RestoreMark inProgress;
  private final long overlapBytes;

  public CloneDirectory(Disk disk, Path directory, Archive archive, long overlapBytes) {
    this.disk = disk;
    this.directory = directory.toAbsolutePath().normalize();
    this.archive = archive;
    this.inProgress = RestoreMark.inProgress(disk, this.directory);
    this.overlapBytes = overlapBytes;
  }

  /**
   * Reads what the directory holds, and changes nothing.
   *
   * @throws IllegalArgumentException if no round may change it
   */
  public CloneCheckpoint inspect() throws IOException {
    CloneCheckpoint found = CloneCheckpoint.read(disk, directory);
    boolean isClone = found.point().isPresent();
    if (isClone && disk.exists(identity())) {
      if (found.fingerprint() != fingerprint()) {
        throw new IllegalArgumentException(
            directory
                + " is a clone that a broker has served or a command has changed, so it may have records or users that the source lacks. Clone into a new or empty directory.");
      }
    } else if (!Restore.isUnused(disk, directory)) {
      throw new IllegalArgumentException(
          directory
              + " is not empty. Only a clone that no broker has served can be updated. Clone into a new or empty directory.");
    } else if (!isClone
        && inProgress.file().exists()
        && inProgress.number().filter(archive.pointsFrom(1)::contains).isEmpty()) {
      throw new IllegalArgumentException(
          directory
              + " holds an unfinished restore from another store. Finish that, or empty the directory.");
    }
    return found;
  }

  private Path identity() {
    return directory.resolve(MetaProperties.FILE_NAME);
  }

  /** Of the names and sizes of all segments, and of all files of the metadata log. */
  private long fingerprint() throws IOException {
    CRC32C crc = new CRC32C();
    for (var log : new TreeMap<>(PartitionFolder.live(disk, directory)).entrySet()) {
      for (String name : new TreeSet<>(disk.list(log.getValue()))) {
        if (name.endsWith(".log") || log.getKey().equals(TopicPartition.METADATA)) {
          long size = disk.sizeBytes(log.getValue().resolve(name));
          crc.update((log.getKey().folderName() + " " + name + " " + size + " ").getBytes(UTF_8));
        }
      }
    }
    return crc.getValue();
  }

  /** Applies a point, and returns the new checkpoint. The scheduler is closed afterwards. */
  public CloneCheckpoint advanceTo(
      PointReader reader,
      RestoredMetadata metadata,
      int nodeId,
      Surroundings around,
      Restore.Listener listener)
      throws IOException {
    Round round = new Round(reader.point, metadata.acls(), around);
    new Restore(reader, metadata, disk, directory, round).run(nodeId, false, around, listener);
    return round.checkpoint;
  }

  private final class Round implements Destination {
    private final Point point;
    private final Set<String> acls;
    private final Surroundings around;
    private CloneCheckpoint checkpoint = CloneCheckpoint.NONE;

    /** For each pack, how many of its runs are not appended yet. */
    private final Map<String, Integer> neededRuns = new HashMap<>();

    private long unsavedBytes;

    Round(Point point, Set<String> acls, Surroundings around) {
      this.point = point;
      this.acls = acls;
      this.around = around;
    }

    @Override
    public void begin() throws IOException {
      NewDirectory.createDurably(disk, directory);
      disk.syncDirectory(directory.getParent()); // An earlier attempt may have created it.
      disk.makePrivate(directory); // The source's ACLs do not protect these files.
      if (disk.exists(identity())) {
        DiskLock againstBrokers = lock();
        try (againstBrokers) {
          checkpoint = inspect();
          inProgress.write(point);
          disk.delete(identity());
          disk.syncDirectory(directory);
        }
      } else {
        checkpoint = inspect();
        inProgress.write(point);
      }
    }

    private DiskLock lock() throws IOException {
      try {
        return disk.lock(directory.resolve(".lock"));
      } catch (DiskLockedException e) {
        throw new IllegalArgumentException(
            "A broker is serving "
                + directory
                + ", so it is not updated. Clone into a new or empty directory.",
            e);
      }
    }

    private LogCopy heldPartOf(LogCopy copy) {
      return copy.with(copy.runs().subList(0, checkpoint.heldRunsOf(copy)));
    }

    private void save(List<LogCopy> held, long fingerprint) throws IOException {
      checkpoint = checkpoint.next(point, held, acls, fingerprint);
      checkpoint.write(disk, directory);
    }

    @Override
    public void opened(LogStore store) throws IOException {
      save(point.logs().stream().map(this::heldPartOf).toList(), 0);
      Map<TopicPartition, TopicId> ids = new HashMap<>();
      for (LogCopy copy : point.logs()) {
        ids.put(copy.id().partition(), Ids.topicId(copy.id().topicId()));
        copy.runs().stream()
            .skip(checkpoint.heldRunsOf(copy))
            .forEach(run -> neededRuns.merge(run.pack(), 1, Integer::sum));
      }
      store.deleteAll(
          store.partitions().stream()
              .filter(log -> !log.topicId().equals(ids.get(log.topicPartition())))
              .map(PartitionLog::topicPartition)
              .toList());
    }

    @Override
    public void rewind(LogCopy copy, PartitionLog log) throws IOException {
      LogCopy held = heldPartOf(copy);
      if (!held.runs().isEmpty()) {
        LogReplica.of(log).truncateAsFollower(copy.leaderEpoch(), held.end());
      } else if (log.sizeBytes() > 0
          || log.view().end() != copy.start()
          || Destination.lacksOffsets(log)) {
        LogReplica.of(log).restartAt(copy.leaderEpoch(), copy.start());
      }
      if (log.view().end() != held.end() || Destination.lacksOffsets(log)) {
        List<LogCopy> others =
            point.logs().stream().filter(one -> !one.equals(copy)).map(this::heldPartOf).toList();
        save(others, 0);
        throw new IOException(
            "%s has lost records that an earlier round copied, so it must be copied again"
                .formatted(log.directory()));
      }
    }

    @Override
    public void appended(Run run, List<LogFill> all) throws IOException {
      neededRuns.merge(run.pack(), -1, Integer::sum);
      unsavedBytes += run.sizeBytes();
      if (unsavedBytes < overlapBytes) {
        return;
      }
      unsavedBytes = 0;
      try (ParallelWork flushes = ParallelWork.start(around.platform(), FLUSH_THREADS)) {
        for (LogFill fill : all) {
          if (fill.appended().runs().size() > checkpoint.heldRunsOf(fill.copy)) {
            flushes.add(fill.log::flush);
          }
        }
      }
      save(all.stream().map(LogFill::appended).toList(), 0);
      for (String pack : List.copyOf(neededRuns.keySet())) {
        if (neededRuns.remove(pack, 0)) {
          archive.deletePack(pack);
        }
      }
    }

    @Override
    public void beforeAdditions(PartitionLog log) throws IOException {
      List<SegmentInfo> segments = log.segmentInfos();
      // A truncation rebuilds the producers from the snapshot at the start of its segment.
      if (segments.get(segments.size() - 1).sizeBytes() > MAX_REPLAY_BYTES
          && log.transactions().activeProducers().stream()
              .anyMatch(one -> one.transactionStart().isPresent())) {
        log.rollIfNotEmpty();
      }
    }

    @Override
    public void completed() throws IOException {
      save(point.logs(), fingerprint());
    }
  }
}
