package io.tidelog.storage.move;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.checkpoint.PartitionFiles;
import io.tidelog.storage.ids.SegmentFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Copies the files of a log unchanged. */
final class FileCopy {
  static final Set<String> NOT_AS_THEY_ARE =
      Stream.concat(
              SegmentFiles.OWN_SUFFIXES.stream(),
              Stream.of(
                  SegmentFiles.SNAPSHOT,
                  SegmentFiles.DELETED,
                  "leader-epoch-checkpoint",
                  ".cleaned",
                  ".swap",
                  ".tmp",
                  ".new"))
          .collect(Collectors.toUnmodifiableSet());

  private FileCopy() {}

  /** On return the contents are durable. The name is durable after a sync of the directory. */
  static void copy(Disk disk, Path from, Path to, ByteBuffer buffer) throws IOException {
    try (DiskFile source = disk.openReadOnly(from);
        DiskFile target = create(disk, to)) {
      long position = 0;
      while (source.read(buffer.clear(), position) > 0) {
        int bytes = buffer.position();
        target.write(buffer.flip(), position);
        position += bytes;
      }
      target.sync();
    }
  }

  /** The same for the first bytes of an open file. */
  static void copy(Disk disk, DiskFile source, long sizeBytes, Path to, ByteBuffer buffer)
      throws IOException {
    try (DiskFile target = create(disk, to)) {
      for (long position = 0; position < sizeBytes; position += buffer.limit()) {
        buffer.clear().limit((int) Math.min(buffer.capacity(), sizeBytes - position));
        if (source.read(buffer, position) == 0) {
          throw new IOException(
              "%s ends at byte %d, expected %d".formatted(source.path(), position, sizeBytes));
        }
        target.write(buffer.flip(), position);
      }
      target.sync();
    }
  }

  /** Copies the topic id and the files that recovery has saved for the operator. */
  static void copyOtherFiles(Disk disk, Path directory, Path copy, ByteBuffer buffer)
      throws IOException {
    for (String name : disk.list(directory)) {
      Path file = directory.resolve(name);
      boolean isSkipped =
          PartitionFiles.isOwn(name) && NOT_AS_THEY_ARE.stream().anyMatch(name::endsWith);
      if (!isSkipped && !disk.isDirectory(file)) {
        copy(disk, file, copy.resolve(name), buffer);
      }
    }
  }

  /** Creates an empty file, replacing any existing one. */
  static DiskFile create(Disk disk, Path file) throws IOException {
    if (disk.exists(file)) {
      disk.delete(file);
    }
    return disk.create(file);
  }
}
