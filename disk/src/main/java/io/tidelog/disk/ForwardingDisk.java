package io.tidelog.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/** Forwards every call to another disk. */
public abstract class ForwardingDisk implements Disk {
  private final Disk disk;

  protected ForwardingDisk(Disk disk) {
    this.disk = disk;
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    return disk.list(directory);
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
  public void makePrivate(Path directory) throws IOException {
    disk.makePrivate(directory);
  }

  @Override
  public void restrictLike(Path source, Path copy) throws IOException {
    disk.restrictLike(source, copy);
  }

  @Override
  public long createdMs(Path file) throws IOException {
    return disk.createdMs(file);
  }

  @Override
  public String identityOf(Path file) throws IOException {
    return disk.identityOf(file);
  }

  @Override
  public boolean isReserved(String name) {
    return disk.isReserved(name);
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    return disk.create(file);
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return disk.open(file);
  }

  @Override
  public DiskFile openReadOnly(Path file) throws IOException {
    return disk.openReadOnly(file);
  }

  @Override
  public DiskFile openUncached(Path file) throws IOException {
    return disk.openUncached(file);
  }

  @Override
  public ByteBuffer readFirst(Path file, int maxBytes) throws IOException {
    return disk.readFirst(file, maxBytes);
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
  public void syncDirectory(Path directory) throws IOException {
    disk.syncDirectory(directory);
  }

  @Override
  public Optional<FileSystemSync> openFileSystem(Path directory, int savedSyncs) {
    return disk.openFileSystem(directory, savedSyncs);
  }

  @Override
  public DiskLock lock(Path file) throws IOException {
    return disk.lock(file);
  }

  @Override
  public boolean isCached(Path file, long position, int sizeBytes) {
    return disk.isCached(file, position, sizeBytes);
  }

  @Override
  public void beforeScan(Path file) {
    disk.beforeScan(file);
  }

  @Override
  public LongSupplier completedWrites(Path directory) {
    return disk.completedWrites(directory);
  }

  @Override
  public boolean preallocates(Path directory) {
    return disk.preallocates(directory);
  }

  @Override
  public void releasePreallocated(Path file) throws IOException {
    disk.releasePreallocated(file);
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
