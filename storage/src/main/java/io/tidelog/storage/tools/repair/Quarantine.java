package io.tidelog.storage.tools.repair;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.checkpoint.PartitionFolder;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Keeps copies of what a repair removes or replaces. Each run gets a directory, numbered from 1,
 * that mirrors the data directory. A copy of a byte range is named {@code <file>.<from>-<to>}. A
 * copy is durable before the original changes.
 */
public final class Quarantine {
  /** Keeps nothing: for a dry run. */
  static final Quarantine NONE = new Quarantine(null, null, null);

  private final Disk disk;
  private final Path directory;
  private final Path run;

  private Quarantine(Disk disk, Path directory, Path run) {
    this.disk = disk;
    this.directory = directory;
    this.run = run;
  }

  /**
   * The quarantine of the next run. Its directory is created with the first copy.
   *
   * @param directory the data directory being repaired
   * @param folder the parent of all runs; outside every data directory
   */
  static Quarantine next(Disk disk, Path directory, Path folder) throws IOException {
    int number = 1;
    while (disk.exists(folder.resolve(Integer.toString(number)))) {
      number++;
    }
    return new Quarantine(disk, directory, folder.resolve(Integer.toString(number)));
  }

  /** Keeps a copy of a file; no effect if there is no such file. */
  public void keep(Path file) throws IOException {
    if (run != null && disk.exists(file) && disk.sizeBytes(file) > 0) {
      copy(file, 0, disk.sizeBytes(file), place(file, ""));
    }
  }

  /** Keeps a copy of bytes of a file. */
  void keep(Path file, long from, long to) throws IOException {
    if (run != null && from < to) {
      copy(file, from, to, place(file, "." + from + "-" + to));
    }
  }

  private Path place(Path file, String suffix) throws IOException {
    Path relative = directory.relativize(file);
    Path to = run.resolve(relative.resolveSibling(relative.getFileName() + suffix));
    PartitionFolder.create(disk, to.getParent());
    disk.restrictLike(directory, run);
    Path above = run.getParent().getParent();
    for (Path made = to.getParent(); made != null; made = made.getParent()) {
      disk.syncDirectory(made);
      if (made.equals(above)) {
        break;
      }
    }
    return to;
  }

  private void copy(Path file, long from, long to, Path target) throws IOException {
    if (disk.exists(target)) {
      return; // the first copy has the state before the repair
    }
    try (DiskFile source = disk.openReadOnly(file);
        DiskFile copy = disk.create(target)) {
      new ByteCopy(source, copy).of(from, to);
      copy.sync();
    }
    disk.syncDirectory(target.getParent());
  }
}
