package io.tidelog.embedded.isolated;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.DiskFullException;
import io.tidelog.disk.DiskLock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.util.List;

/** A disk that can appear full, or reject every change as if its process had died. Thread-safe. */
final class FaultyDisk implements Disk {
  private final Disk disk;
  private final boolean syncs;
  private volatile boolean isFull;
  private volatile boolean isCrashed;

  /**
   * @param syncs false if the files need not survive a power failure
   */
  FaultyDisk(Disk disk, boolean syncs) {
    this.disk = disk;
    this.syncs = syncs;
  }

  void setFull(boolean isFull) {
    this.isFull = isFull;
  }

  boolean isFull() {
    return isFull;
  }

  void setCrashed(boolean isCrashed) {
    this.isCrashed = isCrashed;
  }

  boolean isCrashed() {
    return isCrashed;
  }

  private void requireAlive() throws IOException {
    if (isCrashed) {
      throw new IOException("The embedded broker has crashed");
    }
  }

  private void requireSpace(Path path) throws IOException {
    requireAlive();
    if (isFull) {
      throw new DiskFullException(path, null);
    }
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
    requireAlive();
    disk.setModifiedMs(file, timeMs);
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    if (!disk.isDirectory(directory)) {
      requireSpace(directory);
      disk.createDirectories(directory);
    }
  }

  /** Works on a full disk, where an empty file needs no block. */
  @Override
  public DiskFile create(Path file) throws IOException {
    requireAlive();
    return new FaultyFile(disk.create(file));
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return new FaultyFile(disk.open(file));
  }

  @Override
  public DiskFile openReadOnly(Path file) throws IOException {
    return new FaultyFile(disk.openReadOnly(file));
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    requireAlive();
    disk.rename(from, to);
  }

  @Override
  public void delete(Path path) throws IOException {
    requireAlive();
    disk.delete(path);
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    requireAlive();
    if (syncs) {
      disk.syncDirectory(directory);
    }
  }

  @Override
  public DiskLock lock(Path file) throws IOException {
    return disk.lock(file);
  }

  @Override
  public long usableBytes(Path path) throws IOException {
    return isFull ? 0 : disk.usableBytes(path);
  }

  @Override
  public long totalBytes(Path path) throws IOException {
    return disk.totalBytes(path);
  }

  private final class FaultyFile implements DiskFile {
    private final DiskFile file;

    FaultyFile(DiskFile file) {
      this.file = file;
    }

    @Override
    public Path path() {
      return file.path();
    }

    @Override
    public long sizeBytes() throws IOException {
      return file.sizeBytes();
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      return file.read(target, position);
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      requireSpaceUpTo(position + source.remaining());
      file.write(source, position);
    }

    @Override
    public void write(ByteBuffer[] sources, long position) throws IOException {
      long end = position;
      for (ByteBuffer source : sources) {
        end += source.remaining();
      }
      requireSpaceUpTo(end);
      file.write(sources, position);
    }

    private void requireSpaceUpTo(long end) throws IOException {
      requireAlive();
      if (isFull && end > file.sizeBytes()) {
        requireSpace(path());
      }
    }

    @Override
    public long transferTo(long position, long count, WritableByteChannel target)
        throws IOException {
      return file.transferTo(position, count, target);
    }

    @Override
    public ByteBuffer map(long position, long sizeBytes) throws IOException {
      return file.map(position, sizeBytes);
    }

    @Override
    public void truncate(long sizeBytes) throws IOException {
      requireAlive();
      file.truncate(sizeBytes);
    }

    @Override
    public void sync() throws IOException {
      requireAlive();
      if (syncs) {
        file.sync();
      }
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
