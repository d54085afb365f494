package io.tidelog.backup.restore;

import io.tidelog.backup.format.LogCopy;
import io.tidelog.backup.format.RestoreMark;
import io.tidelog.disk.Disk;
import io.tidelog.disk.NewDirectory;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.replica.LogReplica;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** A directory that is new, is empty, or holds an unfinished restore of the same point. */
final class NewDestination implements Destination {
  private final PointReader reader;
  private final Disk disk;
  private final Path directory;
  private final RestoreMark inProgress;

  NewDestination(PointReader reader, Disk disk, Path directory) throws IOException {
    this.reader = reader;
    this.disk = disk;
    this.directory = directory;
    this.inProgress = RestoreMark.inProgress(disk, directory);
    requireUnused();
  }

  private void requireUnused() throws IOException {
    if (!Restore.isUnused(disk, directory)) {
      throw new IOException(directory + " is not empty. Restore into a new or empty directory.");
    }
    if (hasOtherPoint() && !hasLostItsPoint()) {
      throw new IOException(
          directory
              + " holds an unfinished restore of another point. Leave out --at and --point to finish it, or empty the directory.");
    }
  }

  /** Whether the point of an unfinished restore has been thinned out, so that it cannot resume. */
  private boolean hasLostItsPoint() throws IOException {
    Optional<Long> begun = inProgress.number();
    return begun.isPresent()
        && reader.listed().stream().noneMatch(one -> one.number() == begun.get());
  }

  private void deleteLogs() throws IOException {
    for (String name : disk.list(directory)) {
      Path path = directory.resolve(name);
      if (PartitionFolder.parse(name).isPresent()) {
        for (String file : disk.list(path)) {
          disk.delete(path.resolve(file));
        }
        disk.delete(path);
      } else if (name.endsWith("-checkpoint")) {
        disk.delete(path);
      }
    }
    disk.syncDirectory(directory);
  }

  private boolean hasOtherPoint() throws IOException {
    return inProgress.file().exists() && !inProgress.names(reader.point);
  }

  @Override
  public void begin() throws IOException {
    requireUnused();
    NewDirectory.createDurably(disk, directory);
    disk.syncDirectory(directory.getParent()); // An earlier attempt may have created it.
    disk.makePrivate(directory); // A point does not say who could read its source.
    if (hasOtherPoint()) {
      deleteLogs();
    }
    inProgress.write(reader.point);
  }

  @Override
  public void rewind(LogCopy copy, PartitionLog log) throws IOException {
    if ((log.sizeBytes() == 0 && log.view().end() != copy.start())
        || Destination.lacksOffsets(log)) {
      LogReplica.of(log).restartAt(copy.leaderEpoch(), copy.start());
    } else if (log.view().end() > copy.end()) {
      LogReplica.of(log).truncateAsFollower(copy.leaderEpoch(), copy.end());
    }
  }
}
