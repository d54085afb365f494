package io.tidelog.storage.store;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.log.LogSurroundings;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.log.StagedWrite;
import io.tidelog.storage.recovery.KnownState;
import io.tidelog.storage.recovery.Listing;
import io.tidelog.storage.recovery.LogOpener;
import io.tidelog.storage.runtime.ParallelWork;
import io.tidelog.storage.segment.Segment;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Partitions that are created together, durably: all of them or none. They share their syncs or
 * overlap them, and a data directory is synced once for all of its new directories.
 */
final class NewPartitions {
  /** One for {@code partition.metadata} and one for its directory. */
  private static final int SYNCS_PER_PARTITION = 2;

  private final Disk disk;
  private final SharedSync sharedSync;
  private final LogSurroundings surroundings;
  private final Queue<PartitionLog> made = new ConcurrentLinkedQueue<>();

  NewPartitions(Disk disk, LogSurroundings surroundings, SharedSync sharedSync) {
    this.sharedSync = sharedSync;
    this.disk = disk;
    this.surroundings = surroundings;
  }

  /** A partition, the data directory chosen for it, and its log start offset. */
  record Placed(NewPartition wanted, Path dataDirectory, long start) {}

  /**
   * Creates each partition in its data directory.
   *
   * @throws FileAlreadyExistsException if a partition's name is already taken
   * @throws IOException if one cannot be created; the others are then removed, as far as possible
   */
  Collection<PartitionLog> create(List<Placed> places, int threads) throws IOException {
    try {
      try (ParallelWork work =
          ParallelWork.start(sharedSync.platform(), Math.min(threads, sharedSync.threads()))) {
        for (Placed place : places) {
          work.add(() -> made.add(create(place.wanted, place.dataDirectory, place.start)));
        }
      }
      List<IdFile> ids = made.stream().map(IdFile::new).toList();
      sharedSync.attempt(ids, SYNCS_PER_PARTITION);
      try (ParallelWork work = ParallelWork.start(sharedSync.platform(), threads)) {
        for (IdFile id : ids) {
          if (!id.isDurable) {
            work.add(id::writeDurably);
          }
        }
      }
      for (Path dataDirectory : places.stream().map(Placed::dataDirectory).distinct().toList()) {
        disk.syncDirectory(dataDirectory);
      }
      return made;
    } catch (IOException e) {
      for (PartitionLog log : made) {
        log.abandon();
        remove(log.directory(), e);
      }
      throw e;
    }
  }

  private PartitionLog create(NewPartition wanted, Path dataDirectory, long start)
      throws IOException {
    Path folder = dataDirectory.resolve(wanted.partition().folderName());
    if (disk.exists(folder)) {
      throw new FileAlreadyExistsException(folder.toString());
    }
    try {
      PartitionFolder.create(disk, folder);
      KnownState known = KnownState.NEW;
      Listing listing = new Listing(disk, folder, List.of(), new TreeSet<>());
      if (start > 0) { // It opens like a log whose records were all deleted.
        Segment.create(surroundings.segmentSetting(folder, wanted.settings()), start).unpin();
        known = new KnownState(KnownState.Stop.CLEAN, start, start, start, start);
        listing = Listing.of(disk, folder);
      }
      return LogOpener.open(
          new PartitionLog.Identity(wanted.partition(), wanted.topicId(), folder),
          surroundings,
          wanted.settings(),
          known,
          listing);
    } catch (IOException e) {
      remove(folder, e);
      throw e;
    }
  }

  /** A log's {@code partition.metadata}. Its sync makes the names of the other files durable. */
  private final class IdFile implements StagedWrite {
    private final PartitionLog log;
    private final PartitionMetadata file;
    private boolean isDurable;

    IdFile(PartitionLog log) {
      this.log = log;
      this.file = new PartitionMetadata(disk, log.directory());
    }

    void writeDurably() throws IOException {
      file.write(log.topicId());
    }

    @Override
    public Path directory() {
      return log.directory();
    }

    @Override
    public void write() throws IOException {
      file.writeTemporary(log.topicId());
    }

    @Override
    public void rename() throws IOException {
      file.renameTemporary();
    }

    @Override
    public void synced() {
      isDurable = true;
    }
  }

  private void remove(Path folder, IOException cause) {
    try {
      if (disk.exists(folder)) {
        DeletedFolder.remove(disk, folder);
      }
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
  }
}
