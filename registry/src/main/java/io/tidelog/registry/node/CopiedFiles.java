package io.tidelog.registry.node;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.InodeFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that a node runs on a copy of its data directories, whose original may have given more
 * ids. The directories count as a copy until the registry has stored a skip of the ids.
 * Thread-safe.
 */
@NullMarked
final class CopiedFiles {
  private static final Logger LOG = LoggerFactory.getLogger(NodeRegistry.class);
  private static final String FILE_NAME = "registry-identity";

  /** A clock that was wrong must not use up the ids. */
  private static final long MAX_AGE_S = Duration.ofDays(3650).toSeconds();

  private final List<InodeFile> files;
  private final InstantSource clock;
  private volatile boolean isCopy;

  CopiedFiles(Disk disk, List<Path> directories, InstantSource clock) {
    this.clock = clock;
    this.files =
        directories.stream().map(one -> new InodeFile(disk, one.resolve(FILE_NAME), true)).toList();
    this.isCopy = InodeFile.areCopies(files);
    if (isCopy) {
      LOG.info(
          "The data directories are a copy. The schema registry will skip the ids that their original may have given.");
    } else {
      markAsOriginal();
    }
  }

  /** The seconds since the original was marked; empty unless this is a copy. */
  OptionalLong ageS() {
    if (!isCopy) {
      return OptionalLong.empty();
    }
    long ageMs = 0;
    for (InodeFile file : files) {
      try {
        ageMs = Math.max(ageMs, file.originalMs().map(at -> clock.millis() - at).orElse(0L));
      } catch (IOException failedDirectory) {
        // Another directory may have the time, and the fixed part of the skip needs none.
      }
    }
    return OptionalLong.of(Math.min(MAX_AGE_S, ageMs / 1000));
  }

  /** A failure, as on a full disk, must not stop the node. The next startup tries again. */
  void markAsOriginal() {
    isCopy = false;
    for (InodeFile file : files) {
      try {
        if (!file.isOriginal().orElse(false)) {
          file.write();
        }
      } catch (IOException e) {
        LOG.warn(
            "Could not write {}, so a restore from a copy of this directory may give schema ids again: {}",
            file.path(),
            e.toString());
      }
    }
  }
}
