package io.tidelog.bench.run;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;

/**
 * A virtual machine may give free memory back to its host within seconds. Whoever writes to it next
 * pays for getting it again, more than for the write; a broker whose page cache is full does not.
 */
public final class PageCache {
  private PageCache() {}

  /** Uses so much of it and frees it, for the sample that follows at once. */
  public static void touch(long bytes) throws IOException {
    ByteBuffer piece = ByteBuffer.allocateDirect(1 << 20);
    try (FileChannel file =
        FileChannel.open(
            Files.createTempFile("tidelog-bench", null),
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE)) {
      while (file.position() < bytes) {
        file.write(piece.clear());
      }
    }
  }
}
