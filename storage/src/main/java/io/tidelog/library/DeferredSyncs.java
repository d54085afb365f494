package io.tidelog.library;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.FileSystemSync;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.disk.ForwardingFile;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.runtime.ParallelWork;
import io.tidelog.storage.runtime.Platform;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Writes the logs of a snapshot, and syncs their small files together at the end. The order of
 * their syncs does not matter, because nothing opens an unfinished snapshot. Records are synced at
 * once, through the descriptor that reports a failed write.
 */
@NullMarked
final class DeferredSyncs extends ForwardingDisk implements Closeable {
  /** Two indexes, the leader epochs, the topic id and the directory. */
  private static final int SYNCS_PER_LOG = 5;

  private static final int MOST_THREADS = 8;

  private final Disk disk;
  private final Optional<FileSystemSync> fileSystem;

  DeferredSyncs(Disk disk, Path target, int logs) {
    super(disk);
    this.disk = disk;
    this.fileSystem = disk.openFileSystem(target, SYNCS_PER_LOG * logs);
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    DiskFile created = super.create(file);
    return hasRecords(file) ? created : unsynced(created);
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    DiskFile opened = super.open(file);
    return hasRecords(file) ? opened : unsynced(opened);
  }

  @Override
  public void syncDirectory(Path directory) {}

  private static boolean hasRecords(Path file) {
    return SegmentFiles.baseOffset(file.getFileName().toString(), SegmentFiles.LOG).isPresent();
  }

  private static DiskFile unsynced(DiskFile file) {
    return new ForwardingFile(file) {
      @Override
      public void sync() {}
    };
  }

  /** Makes everything in these new directories of the target durable. */
  void syncAll(List<Path> directories, Platform platform) throws IOException {
    if (fileSystem.isPresent()) {
      fileSystem.get().sync();
      return;
    }
    // A file system serves concurrent fsyncs with one commit and one flush.
    try (var work = ParallelWork.start(platform, Math.min(directories.size(), MOST_THREADS))) {
      for (Path directory : directories) {
        work.add(() -> sync(directory));
      }
    }
  }

  private void sync(Path directory) throws IOException {
    for (String name : disk.list(directory)) {
      Path file = directory.resolve(name);
      if (!hasRecords(file)) {
        try (DiskFile opened = disk.open(file)) {
          opened.sync();
        }
      }
    }
    disk.syncDirectory(directory);
  }

  @Override
  public void close() throws IOException {
    if (fileSystem.isPresent()) {
      fileSystem.get().close();
    }
  }
}
