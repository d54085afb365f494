package io.tidelog.disk;

import java.nio.file.Path;
import java.util.Optional;

/** A disk for who only looks: whoever tries to change something meets an exception. */
public final class ReadOnlyDisk extends ForwardingDisk {

  public ReadOnlyDisk(Disk disk) {
    super(disk);
  }

  @Override
  public void setModifiedMs(Path file, long timeMs) {
    throw refusal(file);
  }

  @Override
  public void createDirectories(Path directory) {
    throw refusal(directory);
  }

  @Override
  public void makePrivate(Path directory) {
    throw refusal(directory);
  }

  @Override
  public void restrictLike(Path source, Path copy) {
    throw refusal(copy);
  }

  @Override
  public DiskFile create(Path file) {
    throw refusal(file);
  }

  @Override
  public DiskFile open(Path file) {
    throw refusal(file);
  }

  @Override
  public void rename(Path from, Path to) {
    throw refusal(from);
  }

  @Override
  public void delete(Path path) {
    throw refusal(path);
  }

  @Override
  public void syncDirectory(Path directory) {
    throw refusal(directory);
  }

  @Override
  public Optional<FileSystemSync> openFileSystem(Path directory, int savedSyncs) {
    throw refusal(directory);
  }

  @Override
  public void releasePreallocated(Path file) {
    throw refusal(file);
  }

  private static IllegalStateException refusal(Path path) {
    return new IllegalStateException("Cannot modify " + path + ": the disk was opened read-only");
  }
}
