package io.tidelog.storage.scan;

import io.tidelog.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** A file became shorter while it was being read. */
public final class TruncatedFileException extends IOException {
  private static final long serialVersionUID = 1L;

  public TruncatedFileException(Path file, long sizeBytes, long expectedBytes) {
    super(
        "%s ends at byte %d, expected %d: it was truncated while being read"
            .formatted(file, sizeBytes, expectedBytes));
  }

  /** Fills a buffer with bytes that the file is known to have had. */
  static void readFully(DiskFile file, ByteBuffer target, long position) throws IOException {
    int wanted = target.remaining();
    int read = Math.max(0, file.read(target, position));
    if (read < wanted) {
      throw new TruncatedFileException(file.path(), position + read, position + wanted);
    }
  }
}
