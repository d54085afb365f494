package io.tidelog.storage.tools.verify;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.SnapshotMarker;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The finding for a snapshot whose files may all be valid, but are not complete. */
@NullMarked
public final class UnfinishedSnapshot {
  private UnfinishedSnapshot() {}

  public static Optional<Finding> in(Disk disk, Path dataDirectory) {
    Path file = dataDirectory.resolve(SnapshotMarker.FILE_NAME);
    return disk.exists(file)
        ? Optional.of(
            Finding.of(
                FindingKind.SNAPSHOT_UNFINISHED, file, 0, "an unfinished snapshot", "no such file"))
        : Optional.empty();
  }
}
