package io.tidelog.log;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** Copies a file unchanged. */
final class FileCopy {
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

  /** Creates an empty file, replacing any existing one. */
  static DiskFile create(Disk disk, Path file) throws IOException {
    if (disk.exists(file)) {
      disk.delete(file);
    }
    return disk.create(file);
  }
}
