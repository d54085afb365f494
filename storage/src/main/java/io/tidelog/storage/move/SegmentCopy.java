package io.tidelog.storage.move;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.segment.Segment;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * Durably copies one sealed segment's files to another directory, the {@code .log} in steps. It
 * holds a pin, so the log may delete the segment meanwhile.
 */
final class SegmentCopy implements Closeable {
  private static final List<String> SIDE_FILES =
      List.of(
          SegmentFiles.OFFSET_INDEX,
          SegmentFiles.TIME_INDEX,
          SegmentFiles.TXN_INDEX,
          SegmentFiles.SUMMARY,
          SegmentFiles.SNAPSHOT);

  private final Disk disk;
  private final Segment segment;
  private final Path folder;
  private final DiskFile copy;
  private int position;

  private SegmentCopy(Disk disk, Segment segment, Path folder, DiskFile copy) {
    this.disk = disk;
    this.segment = segment;
    this.folder = folder;
    this.copy = copy;
  }

  /** Starts to copy a segment that is already pinned. Closing the copy releases the pin. */
  static SegmentCopy begin(Disk disk, Segment segment, Path folder) throws IOException {
    try {
      Path log = SegmentFiles.path(folder, segment.baseOffset(), SegmentFiles.LOG);
      return new SegmentCopy(disk, segment, folder, FileCopy.create(disk, log));
    } catch (IOException e) {
      segment.unpin();
      throw e;
    }
  }

  Segment segment() {
    return segment;
  }

  /** The bytes of the {@code .log} copied so far. */
  int copiedBytes() {
    return position;
  }

  /**
   * Copies the next part of the {@code .log}, and after the last part the other files.
   *
   * @param maxBytes the most bytes of the {@code .log} to copy
   * @return whether the whole segment is copied
   */
  boolean next(ByteBuffer buffer, int maxBytes) throws IOException {
    int stop = (int) Math.min(segment.sizeBytes(), (long) position + maxBytes);
    while (position < stop) {
      segment.read(buffer.clear().limit(Math.min(buffer.capacity(), stop - position)), position);
      int bytes = buffer.position();
      if (bytes == 0) {
        throw new IOException(
            "%s ends at byte %d, expected %d".formatted(segment, position, segment.sizeBytes()));
      }
      copy.write(buffer.flip(), position);
      position += bytes;
    }
    disk.setModifiedMs(copy.path(), segment.modifiedMs()); // Retention may count from it.
    copy.sync();
    if (position < segment.sizeBytes()) {
      return false;
    }
    copySideFiles(buffer);
    return true;
  }

  private void copySideFiles(ByteBuffer buffer) throws IOException {
    for (String suffix : SIDE_FILES) {
      Path from = segment.path(suffix);
      Path to = folder.resolve(from.getFileName());
      if (disk.exists(from)) {
        FileCopy.copy(disk, from, to, buffer);
      } else if (disk.exists(to)) {
        disk.delete(to);
      }
    }
  }

  @Override
  public void close() throws IOException {
    try {
      copy.close();
    } finally {
      segment.unpin();
    }
  }
}
