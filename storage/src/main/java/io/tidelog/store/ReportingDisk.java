package io.tidelog.store;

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

/** Reports the writes that fail to {@link DirectoryHealth}. */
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
    try {
      super.createDirectories(directory);
    } catch (IOException e) {
      throw reported(directory, e);
    }
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    try {
      return new ReportingFile(super.create(file));
    } catch (IOException e) {
      throw reported(file, e);
    }
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    try {
      return new ReportingFile(super.open(file));
    } catch (IOException e) {
      throw reported(file, e);
    }
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    try {
      super.rename(from, to);
    } catch (IOException e) {
      throw reported(from, e);
    }
  }

  @Override
  public void delete(Path path) throws IOException {
    try {
      super.delete(path);
    } catch (NoSuchFileException | DirectoryNotEmptyException ordinary) {
      throw ordinary;
    } catch (IOException e) {
      throw reported(path, e);
    }
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    try {
      super.syncDirectory(directory);
    } catch (IOException e) {
      throw reported(directory, e);
    }
  }

  private final class ReportingFile extends ForwardingFile {
    ReportingFile(DiskFile file) {
      super(file);
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      try {
        super.write(source, position);
      } catch (IOException e) {
        throw reported(path(), e);
      }
    }

    @Override
    public void write(ByteBuffer[] sources, long position) throws IOException {
      try {
        super.write(sources, position);
      } catch (IOException e) {
        throw reported(path(), e);
      }
    }

    @Override
    public void truncate(long sizeBytes) throws IOException {
      try {
        super.truncate(sizeBytes);
      } catch (IOException e) {
        throw reported(path(), e);
      }
    }

    @Override
    public void sync() throws IOException {
      try {
        super.sync();
      } catch (IOException e) {
        throw reported(path(), e);
      }
    }
  }
}
