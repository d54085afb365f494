package io.tidelog.bench.run;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Random;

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

  /** Writes a file of random bytes, rounded up to whole mebibytes. */
  public static void fill(Path file, long bytes) throws IOException {
    byte[] piece = new byte[1 << 20];
    new Random(1).nextBytes(piece);
    try (OutputStream out = Files.newOutputStream(file)) {
      for (long written = 0; written < bytes; written += piece.length) {
        out.write(piece);
      }
    }
  }

  /** Writes all dirty pages now, so that the kernel does not do it during a sample. */
  public static void writeBack() throws IOException, InterruptedException {
    if (new ProcessBuilder("sync").inheritIO().start().waitFor() != 0) {
      throw new IOException("sync failed");
    }
  }

  /** Syncs these files and removes them from the page cache. Java has no posix_fadvise. */
  public static void evict(List<Path> files) throws IOException, InterruptedException {
    for (Path file : files) {
      List<String> command =
          List.of(
              "dd",
              "of=" + file,
              "oflag=nocache",
              "conv=notrunc,fdatasync",
              "count=0",
              "status=none");
      if (new ProcessBuilder(command).inheritIO().start().waitFor() != 0) {
        throw new IOException(command + " failed; reading uncached data needs GNU dd");
      }
    }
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
