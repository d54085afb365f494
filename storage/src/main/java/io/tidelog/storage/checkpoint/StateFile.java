package io.tidelog.storage.checkpoint;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * A small file that is replaced atomically. After a power failure it has either its old or its new
 * contents: the new bytes are written to {@code <name>.tmp}, synced and renamed, and then the
 * directory is synced. When {@link #replace} returns, the new contents are durable. A failed
 * attempt may leave the {@code .tmp} file; the next one removes it.
 */
public final class StateFile {
  private static final String TEMPORARY_SUFFIX = ".tmp";
  private static final int SMALL_BYTES = 4096;

  /** A power cut leaves a sector either old or new. */
  private static final int SECTOR_BYTES = 512;

  private final Disk disk;
  private final Path file;
  private final int maxBytes;

  /** False for a file that was found at startup: a killed process may have just renamed it. */
  private boolean hasDurableName;

  /**
   * @param maxBytes a longer file is rejected before it is read
   */
  public StateFile(Disk disk, Path file, int maxBytes) {
    this.disk = disk;
    this.file = file;
    this.maxBytes = maxBytes;
  }

  public Path path() {
    return file;
  }

  public boolean exists() {
    return disk.exists(file);
  }

  /**
   * All bytes, ready to be read.
   *
   * @throws java.nio.file.NoSuchFileException if the file is missing
   */
  public ByteBuffer read() throws IOException {
    ByteBuffer small = readIfSmall();
    if (small != null) {
      return small;
    }
    try (DiskFile opened = disk.openReadOnly(file)) {
      long sizeBytes = opened.sizeBytes();
      requireSize(sizeBytes);
      ByteBuffer contents = ByteBuffer.allocate((int) sizeBytes);
      opened.read(contents, 0);
      return contents.flip();
    }
  }

  /**
   * Opens the file for reading line by line.
   *
   * @throws MalformedFileException if it exceeds the size limit
   * @throws java.nio.file.NoSuchFileException if the file is missing
   */
  LineReader lines() throws IOException {
    LineReader lines = anyLines();
    try {
      requireSize(lines.sizeBytes());
      return lines;
    } catch (IOException e) {
      lines.close();
      throw e;
    }
  }

  /** Like {@link #lines}, without the size limit. */
  LineReader anyLines() throws IOException {
    ByteBuffer small = readIfSmall();
    return small != null ? new LineReader(small) : LineReader.of(disk.openReadOnly(file));
  }

  /** Returns null for a larger file. */
  private ByteBuffer readIfSmall() throws IOException {
    int limit = Math.min(SMALL_BYTES, maxBytes);
    ByteBuffer first = disk.readFirst(file, limit + 1);
    return first.remaining() <= limit ? first : null;
  }

  private void requireSize(long sizeBytes) throws MalformedFileException {
    if (sizeBytes > maxBytes) {
      throw new MalformedFileException(
          file,
          1,
          sizeBytes + " bytes",
          "at most " + maxBytes,
          "The file is too large to be valid; restore it.");
    }
  }

  /** Gives the file these contents, durably. On an error the old contents stay. */
  public void replace(ByteBuffer contents) throws IOException {
    try (DiskFile created = createTemporary(contents)) {
      created.write(contents, 0);
      created.sync();
    }
    renameTemporary();
    disk.syncDirectory(file.getParent());
    hasDurableName = true;
  }

  /**
   * Like {@link #replace}, but overwrites the file if that changes one sector and no metadata,
   * which costs a fraction. After an error the file has its old or its new contents.
   */
  void update(ByteBuffer contents) throws IOException {
    if (hasDurableName && contents.remaining() <= SECTOR_BYTES) {
      try (DiskFile opened = disk.open(file)) {
        if (opened.sizeBytes() == contents.remaining()) {
          opened.write(contents.duplicate(), 0);
          opened.sync();
          return;
        }
      } catch (NoSuchFileException removed) {
        // It is created again.
      }
    }
    replace(contents);
  }

  /** The first half of {@link #replace}, for a caller that syncs after each half. */
  void writeTemporary(ByteBuffer contents) throws IOException {
    try (DiskFile created = createTemporary(contents)) {
      created.write(contents, 0);
    }
  }

  /** Makes the contents of the temporary file durable. */
  void syncTemporary() throws IOException {
    try (DiskFile opened = disk.open(temporary())) {
      opened.sync();
    }
  }

  /** The second half. */
  void renameTemporary() throws IOException {
    hasDurableName = false;
    disk.rename(temporary(), file);
  }

  private DiskFile createTemporary(ByteBuffer contents) throws IOException {
    if (contents.remaining() > maxBytes) {
      throw new IllegalArgumentException(
          "%s is limited to %d bytes, but the new contents have %d"
              .formatted(file, maxBytes, contents.remaining()));
    }
    Path temporary = temporary();
    try {
      return disk.create(temporary);
    } catch (FileAlreadyExistsException leftByAFailure) {
      disk.delete(temporary);
      return disk.create(temporary);
    }
  }

  private Path temporary() {
    return file.resolveSibling(file.getFileName() + TEMPORARY_SUFFIX);
  }

  /** Removes the file, durably; no error if it is missing. */
  public void remove() throws IOException {
    if (disk.exists(file)) {
      disk.delete(file);
      disk.syncDirectory(file.getParent());
    }
  }
}
