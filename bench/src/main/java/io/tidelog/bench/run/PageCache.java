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
  private final ByteBuffer piece = ByteBuffer.allocateDirect(1 << 20);
  private final long mostBytes;
  private long bytes;

  /** For the samples of one load on one server. */
  public PageCache(Plan plan) {
    this.mostBytes = plan.sizes().mostBytes();
  }

  /** A sample has written so much; the next one may write twice that. */
  public void used(long writtenBytes) {
    bytes = Math.max(bytes, Math.min(mostBytes, 2 * writtenBytes));
  }

  /** Uses enough of it and frees it, for the sample that follows at once. */
  public void touch() throws IOException {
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
