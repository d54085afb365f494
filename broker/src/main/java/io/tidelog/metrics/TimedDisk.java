package io.tidelog.metrics;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.ForwardingDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.util.function.LongSupplier;

/** Forwards every call to another disk, and records how long each fsync takes. */
final class TimedDisk extends ForwardingDisk {
  private final LongSupplier nanoClock;

  /** Written under its own monitor. */
  private final Histogram fsyncs = new Histogram();

  TimedDisk(Disk disk, LongSupplier nanoClock) {
    super(disk);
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
      super.syncDirectory(directory);
    } finally {
      recordSince(startNanos);
    }
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    return new TimedFile(super.create(file));
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return new TimedFile(super.open(file));
  }

  @Override
  public DiskFile openReadOnly(Path file) throws IOException {
    return new TimedFile(super.openReadOnly(file));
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
