package io.tidelog.metrics;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.disk.ForwardingFile;
import java.io.IOException;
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

  private final class TimedFile extends ForwardingFile {
    TimedFile(DiskFile file) {
      super(file);
    }

    @Override
    public void sync() throws IOException {
      long startNanos = nanoClock.getAsLong();
      try {
        super.sync();
      } finally {
        recordSince(startNanos);
      }
    }
  }
}
