package io.tidelog.faults;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.DiskFullException;
import io.tidelog.disk.FileSystemSync;
import io.tidelog.disk.ForwardingDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A disk that can appear full, or reject every change as if its process had died. It dates the
 * writes to segments by the test's clock, because retention may count from them. Thread-safe.
 */
public final class FaultyDisk extends ForwardingDisk {
  private final MovableClock clock;
  private final boolean syncs;

  /** The last write to each segment since the first advance. The system's time would be too old. */
  private final Map<Path, Long> writtenMs = new ConcurrentHashMap<>();

  private volatile boolean isFull;
  private volatile boolean isCrashed;

  /**
   * @param syncs false if the files need not survive a power failure
   */
  public FaultyDisk(Disk disk, MovableClock clock, boolean syncs) {
    super(disk);
    this.clock = clock;
    this.syncs = syncs;
  }

  public void setFull(boolean isFull) {
    this.isFull = isFull;
  }

  public boolean isFull() {
    return isFull;
  }

  public void setCrashed(boolean isCrashed) {
    this.isCrashed = isCrashed;
  }

  public boolean isCrashed() {
    return isCrashed;
  }

  private void requireAlive() throws IOException {
    if (isCrashed) {
      throw new IOException("The broker has crashed");
    }
  }

  private void requireSpace(Path path) throws IOException {
    requireAlive();
    if (isFull) {
      throw new DiskFullException(path, null);
    }
  }

  private void noteWrite(Path file) {
    if (clock.isAdvanced() && file.toString().endsWith(".log")) {
      writtenMs.put(file, clock.millis());
    }
  }

  @Override
  public long modifiedMs(Path file) throws IOException {
    long bySystemMs = super.modifiedMs(file);
    return writtenMs.getOrDefault(file, bySystemMs);
  }

  @Override
  public void setModifiedMs(Path file, long timeMs) throws IOException {
    requireAlive();
    super.setModifiedMs(file, timeMs);
    writtenMs.remove(file);
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    if (!super.isDirectory(directory)) {
      requireSpace(directory);
      super.createDirectories(directory);
    }
  }

  /** Works on a full disk, where an empty file needs no block. */
  @Override
  public DiskFile create(Path file) throws IOException {
    requireAlive();
    DiskFile created = super.create(file);
    noteWrite(file);
    return new FaultyFile(created);
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return new FaultyFile(super.open(file));
  }

  @Override
  public DiskFile openReadOnly(Path file) throws IOException {
    return new FaultyFile(super.openReadOnly(file));
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    requireAlive();
    super.rename(from, to);
    Long movedMs = writtenMs.remove(from);
    writtenMs.compute(to, (_, _) -> movedMs);
    writtenMs.keySet().removeIf(file -> file.startsWith(from)); // of a deleted or moved partition
  }

  @Override
  public void delete(Path path) throws IOException {
    requireAlive();
    super.delete(path);
    writtenMs.remove(path);
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    requireAlive();
    if (syncs) {
      super.syncDirectory(directory);
    }
  }

  /** Every sync has to pass this class. */
  @Override
  public Optional<FileSystemSync> openFileSystem(Path directory, int savedSyncs) {
    return Optional.empty();
  }

  @Override
  public long usableBytes(Path path) throws IOException {
    return isFull ? 0 : super.usableBytes(path);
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
      noteWrite(path());
      file.write(source, position);
    }

    @Override
    public void write(ByteBuffer[] sources, long position) throws IOException {
      long end = position;
      for (ByteBuffer source : sources) {
        end += source.remaining();
      }
      requireSpaceUpTo(end);
      noteWrite(path());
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
