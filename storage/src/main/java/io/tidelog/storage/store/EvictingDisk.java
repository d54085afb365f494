package io.tidelog.storage.store;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.storage.filecache.FileCache;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;

/**
 * The disk of a store. If the process has run out of descriptors, it closes idle segments and
 * repeats the call. That matters most during a compaction swap, which cannot stop halfway.
 */
final class EvictingDisk extends ForwardingDisk {
  /** Other threads may take the descriptors that were freed. */
  private static final int MAX_ATTEMPTS = 4;

  private final FileCache cache;

  /** A call that needs a descriptor. */
  @FunctionalInterface
  private interface Opening<T> {
    T call() throws IOException;
  }

  EvictingDisk(Disk disk, FileCache cache) {
    super(disk);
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
    return retrying(() -> super.list(directory));
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    return retrying(() -> super.create(file));
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return retrying(() -> super.open(file));
  }

  @Override
  public DiskFile openReadOnly(Path file) throws IOException {
    return retrying(() -> super.openReadOnly(file));
  }

  @Override
  public ByteBuffer readFirst(Path file, int maxBytes) throws IOException {
    return retrying(() -> super.readFirst(file, maxBytes));
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    retrying(() -> {
      super.syncDirectory(directory);
      return directory;
    });
  }
}
