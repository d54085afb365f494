package io.tidelog.store;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.DiskLock;
import io.tidelog.segment.FileCache;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;

/**
 * The disk of a store. If the process has run out of descriptors, it closes idle segments and
 * repeats the call. That matters most during a compaction swap, which cannot stop halfway.
 */
final class EvictingDisk implements Disk {
  /** Other threads may take the descriptors that were freed. */
  private static final int MAX_ATTEMPTS = 4;

  private final Disk disk;
  private final FileCache cache;

  /** A call that needs a descriptor. */
  @FunctionalInterface
  private interface Opening<T> {
    T call() throws IOException;
  }

  EvictingDisk(Disk disk, FileCache cache) {
    this.disk = disk;
    this.cache = cache;
  }

  private <T> T retrying(Opening<T> opening) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        return opening.call();
      } catch (FileSystemException e) {
        // "Too many open files" has no subclass of its own, and its text depends on the locale.
        boolean mayBeShortage = e.getClass() == FileSystemException.class;
        if (!mayBeShortage || attempt == MAX_ATTEMPTS || !cache.closeIdleSegments()) {
          throw e;
        }
      }
    }
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    return retrying(() -> disk.list(directory));
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    return retrying(() -> disk.create(file));
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return retrying(() -> disk.open(file));
  }

  @Override
  public DiskFile openReadOnly(Path file) throws IOException {
    return retrying(() -> disk.openReadOnly(file));
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    retrying(
        () -> {
          disk.syncDirectory(directory);
          return directory;
        });
  }

  @Override
  public boolean exists(Path path) {
    return disk.exists(path);
  }

  @Override
  public boolean isDirectory(Path path) {
    return disk.isDirectory(path);
  }

  @Override
  public long sizeBytes(Path file) throws IOException {
    return disk.sizeBytes(file);
  }

  @Override
  public long modifiedMs(Path file) throws IOException {
    return disk.modifiedMs(file);
  }

  @Override
  public void setModifiedMs(Path file, long timeMs) throws IOException {
    disk.setModifiedMs(file, timeMs);
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    disk.createDirectories(directory);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    disk.rename(from, to);
  }

  @Override
  public void delete(Path path) throws IOException {
    disk.delete(path);
  }

  @Override
  public DiskLock lock(Path file) throws IOException {
    return disk.lock(file);
  }

  @Override
  public long usableBytes(Path path) throws IOException {
    return disk.usableBytes(path);
  }

  @Override
  public long totalBytes(Path path) throws IOException {
    return disk.totalBytes(path);
  }
}
