package io.tidelog.storage.store;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.DiskFullException;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.disk.ForwardingFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;

/** Reports the writes that are pending or fail to {@link DirectoryHealth}. */
final class ReportingDisk extends ForwardingDisk {
  private final DirectoryHealth health;

  ReportingDisk(Disk disk, DirectoryHealth health) {
    super(disk);
    this.health = health;
  }

  private IOException reported(Path path, IOException failure) {
    if (!(failure instanceof DiskFullException || failure instanceof FileAlreadyExistsException)) {
      health.suspect(path);
    }
    return failure;
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    AtomicInteger pending = health.pendingWrites().in(directory).begin();
    try {
      super.createDirectories(directory);
    } catch (IOException e) {
      throw reported(directory, e);
    } finally {
      pending.decrementAndGet();
    }
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    AtomicInteger pending = health.pendingWrites().in(file).begin();
    try {
      return new ReportingFile(super.create(file));
    } catch (IOException e) {
      throw reported(file, e);
    } finally {
      pending.decrementAndGet();
    }
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    AtomicInteger pending = health.pendingWrites().in(file).begin();
    try {
      return new ReportingFile(super.open(file));
    } catch (IOException e) {
      throw reported(file, e);
    } finally {
      pending.decrementAndGet();
    }
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    AtomicInteger pending = health.pendingWrites().in(from).begin();
    try {
      super.rename(from, to);
    } catch (IOException e) {
      throw reported(from, e);
    } finally {
      pending.decrementAndGet();
    }
  }

  @Override
  public void delete(Path path) throws IOException {
    AtomicInteger pending = health.pendingWrites().in(path).begin();
    try {
      super.delete(path);
    } catch (NoSuchFileException | DirectoryNotEmptyException ordinary) {
      throw ordinary;
    } catch (IOException e) {
      throw reported(path, e);
    } finally {
      pending.decrementAndGet();
    }
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    AtomicInteger pending = health.pendingWrites().in(directory).begin();
    try {
      super.syncDirectory(directory);
    } catch (IOException e) {
      throw reported(directory, e);
    } finally {
      pending.decrementAndGet();
    }
  }

  private final class ReportingFile extends ForwardingFile {
    private final PendingWrites.Calls calls;

    ReportingFile(DiskFile file) {
      super(file);
      calls = health.pendingWrites().in(file.path());
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      AtomicInteger pending = calls.begin();
      try {
        super.write(source, position);
      } catch (IOException e) {
        throw reported(path(), e);
      } finally {
        pending.decrementAndGet();
      }
    }

    @Override
    public void write(ByteBuffer[] sources, long position) throws IOException {
      AtomicInteger pending = calls.begin();
      try {
        super.write(sources, position);
      } catch (IOException e) {
        throw reported(path(), e);
      } finally {
        pending.decrementAndGet();
      }
    }

    @Override
    public void freezeAccessTime() {
      AtomicInteger pending = calls.begin();
      try {
        super.freezeAccessTime();
      } finally {
        pending.decrementAndGet();
      }
    }

    @Override
    public void truncate(long sizeBytes) throws IOException {
      AtomicInteger pending = calls.begin();
      try {
        super.truncate(sizeBytes);
      } catch (IOException e) {
        throw reported(path(), e);
      } finally {
        pending.decrementAndGet();
      }
    }

    @Override
    public void sync() throws IOException {
      AtomicInteger pending = calls.begin();
      try {
        super.sync();
      } catch (IOException e) {
        throw reported(path(), e);
      } finally {
        pending.decrementAndGet();
      }
    }
  }
}
