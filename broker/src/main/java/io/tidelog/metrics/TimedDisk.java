package io.tidelog.metrics;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.DiskLock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongSupplier;

/** Forwards every call to another disk, and records how long each fsync takes. */
final class TimedDisk implements Disk {
  private final Disk disk;
  private final LongSupplier nanoClock;

  /** Written under its own monitor. */
  private final Histogram fsyncs = new Histogram();

  TimedDisk(Disk disk, LongSupplier nanoClock) {
    this.disk = disk;
    this.nanoClock = nanoClock;
  }

  Distribution fsyncs() {
    return fsyncs.read();
  }

  private void recordSince(long startNanos) {
    long elapsedNanos = nanoClock.getAsLong() - startNanos;
    synchronized (fsyncs) {
      fsyncs.record(elapsedNanos);
    }
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    long startNanos = nanoClock.getAsLong();
    try {
      disk.syncDirectory(directory);
    } finally {
      recordSince(startNanos);
    }
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    return new TimedFile(disk.create(file));
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return new TimedFile(disk.open(file));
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
  public DiskFile openReadOnly(Path file) throws IOException {
    return new TimedFile(disk.openReadOnly(file));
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

  private final class TimedFile implements DiskFile {
    private final DiskFile file;

    TimedFile(DiskFile file) {
      this.file = file;
    }

    @Override
    public void sync() throws IOException {
      long startNanos = nanoClock.getAsLong();
      try {
        file.sync();
      } finally {
        recordSince(startNanos);
      }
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
      file.write(source, position);
    }

    @Override
    public void write(ByteBuffer[] sources, long position) throws IOException {
      file.write(sources, position);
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
      file.truncate(sizeBytes);
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
