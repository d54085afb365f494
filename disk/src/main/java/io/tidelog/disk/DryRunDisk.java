package io.tidelog.disk;

import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongSupplier;

/**
 * A copy-on-write view of a disk: it reads the real files and keeps every change in memory. A plan
 * runs the real repair steps on it, so the plan cannot differ from what they do.
 */
public final class DryRunDisk implements Disk {
  private final Disk real;

  /** By directory, then by name. A name that is absent here is as on the real disk. */
  private final Map<Path, Map<String, Entry>> overlay = new HashMap<>();

  private long writtenBytes;

  /** What a name stands for: {@link DryRunFile.Contents} or a {@link Marker}. */
  interface Entry {}

  private enum Marker implements Entry {
    DIRECTORY,
    DELETED
  }

  public DryRunDisk(Disk real) {
    this.real = new ReadOnlyDisk(real);
  }

  /** How many bytes were written so far, and so are held in memory at most. */
  public synchronized long writtenBytes() {
    return writtenBytes;
  }

  synchronized void countWritten(int bytes) {
    writtenBytes += bytes;
  }

  private static Path key(Path path) {
    return path.toAbsolutePath().normalize();
  }

  private Entry entry(Path path) {
    Path key = key(path);
    return overlay.getOrDefault(key.getParent(), Map.of()).get(String.valueOf(key.getFileName()));
  }

  private void put(Path path, Entry entry) {
    Path key = key(path);
    overlay
        .computeIfAbsent(key.getParent(), directory -> new HashMap<>())
        .put(key.getFileName().toString(), entry);
  }

  private DryRunFile.Contents contents(Path file) throws IOException {
    Entry entry = entry(file);
    if (entry instanceof DryRunFile.Contents contents) {
      return contents;
    }
    if (entry != null) {
      throw new NoSuchFileException(file.toString());
    }
    try (DiskFile readable = real.openReadOnly(file)) {
      DryRunFile.Contents contents =
          DryRunFile.Contents.of(file, readable.sizeBytes(), real.modifiedMs(file));
      put(file, contents);
      return contents;
    }
  }

  @Override
  public synchronized List<String> list(Path directory) throws IOException {
    Entry entry = entry(directory);
    if (entry != null && entry != Marker.DIRECTORY) {
      throw new NoSuchFileException(directory.toString());
    }
    Set<String> names = new TreeSet<>(entry == null ? real.list(directory) : List.of());
    overlay
        .getOrDefault(key(directory), Map.of())
        .forEach((name, child) -> {
          if (child == Marker.DELETED) {
            names.remove(name);
          } else {
            names.add(name);
          }
        });
    return List.copyOf(names);
  }

  @Override
  public synchronized boolean exists(Path path) {
    Entry entry = entry(path);
    return entry == null ? real.exists(path) : entry != Marker.DELETED;
  }

  @Override
  public synchronized boolean isDirectory(Path path) {
    Entry entry = entry(path);
    return entry == null ? real.isDirectory(path) : entry == Marker.DIRECTORY;
  }

  @Override
  public synchronized long sizeBytes(Path file) throws IOException {
    return entry(file) == null ? real.sizeBytes(file) : contents(file).sizeBytes();
  }

  @Override
  public synchronized long modifiedMs(Path file) throws IOException {
    return entry(file) == null ? real.modifiedMs(file) : contents(file).modifiedMs();
  }

  @Override
  public synchronized void setModifiedMs(Path file, long timeMs) throws IOException {
    contents(file).setModifiedMs(timeMs);
  }

  @Override
  public synchronized void createDirectories(Path directory) throws IOException {
    if (isDirectory(directory)) {
      return;
    }
    if (exists(directory)) {
      throw new FileAlreadyExistsException(directory.toString());
    }
    createDirectories(key(directory).getParent());
    put(directory, Marker.DIRECTORY);
  }

  @Override
  public synchronized DiskFile create(Path file) throws IOException {
    if (exists(file)) {
      throw new FileAlreadyExistsException(file.toString());
    }
    put(file, new DryRunFile.Contents());
    return open(file);
  }

  @Override
  public synchronized DiskFile open(Path file) throws IOException {
    return new DryRunFile(this, real, file, contents(file));
  }

  @Override
  public DiskFile openReadOnly(Path file) throws IOException {
    return open(file);
  }

  @Override
  public synchronized void rename(Path from, Path to) throws IOException {
    if (isDirectory(from)) {
      createDirectories(to);
      for (String name : list(from)) {
        rename(from.resolve(name), to.resolve(name));
      }
    } else {
      put(to, contents(from));
    }
    put(from, Marker.DELETED);
  }

  @Override
  public synchronized void delete(Path path) throws IOException {
    if (!exists(path)) {
      throw new NoSuchFileException(path.toString());
    }
    if (isDirectory(path) && !list(path).isEmpty()) {
      throw new DirectoryNotEmptyException(path.toString());
    }
    put(path, Marker.DELETED);
  }

  @Override
  public void syncDirectory(Path directory) {}

  /** Always succeeds, as for the holder of the lock: nobody else sees this view. */
  @Override
  public DiskLock lock(Path file) {
    return () -> {};
  }

  @Override
  public boolean isReserved(String name) {
    return false;
  }

  @Override
  public void makePrivate(Path directory) {}

  @Override
  public void restrictLike(Path source, Path copy) {}

  @Override
  public long createdMs(Path file) throws IOException {
    return modifiedMs(file);
  }

  @Override
  public String identityOf(Path file) {
    return "";
  }

  @Override
  public DiskFile openUncached(Path file) throws IOException {
    return openReadOnly(file);
  }

  @Override
  public LongSupplier completedWrites(Path directory) {
    return () -> 0;
  }

  @Override
  public long usableBytes(Path path) {
    return Long.MAX_VALUE;
  }

  @Override
  public long totalBytes(Path path) {
    return Long.MAX_VALUE;
  }
}
