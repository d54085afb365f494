package io.tidelog.disk;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.NullMarked;

/** Reads a file with {@code O_DIRECT}, which takes only whole, aligned blocks. For one thread. */
@NullMarked
final class UncachedFile extends ForwardingFile {
  private static final int PIECE_BYTES = 512 << 10;

  private final FileChannel direct;
  private final int blockBytes;
  private final Arena arena = Arena.ofConfined();
  private final ByteBuffer blocks;

  private UncachedFile(DiskFile cached, FileChannel direct, int blockBytes) {
    super(cached);
    this.direct = direct;
    this.blockBytes = blockBytes;
    this.blocks = arena.allocate(Math.max(PIECE_BYTES, blockBytes), blockBytes).asByteBuffer();
  }

  /** Returns an ordinary file if its file system or this JVM has no direct reads. */
  static DiskFile open(Path path) throws IOException {
    DiskFile cached = NioFile.openReadOnly(path);
    try {
      long blockBytes = Files.getFileStore(path).getBlockSize();
      if (Long.bitCount(blockBytes) != 1) {
        return cached;
      }
      FileChannel direct = FileChannel.open(path, StandardOpenOption.READ, directOption());
      return new UncachedFile(cached, direct, (int) blockBytes);
    } catch (IOException | UnsupportedOperationException | ReflectiveOperationException _) {
      return cached;
    }
  }

  /** It is in {@code jdk.unsupported}, which a program with an embedded broker may lack. */
  private static OpenOption directOption() throws ReflectiveOperationException {
    return (OpenOption)
        Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
  }

  @Override
  public int read(ByteBuffer target, long position) throws IOException {
    int total = 0;
    while (target.hasRemaining()) {
      long from = position + total;
      int skipped = (int) (from % blockBytes);
      long wanted = Math.ceilDiv((long) skipped + target.remaining(), blockBytes) * blockBytes;
      blocks.clear().limit((int) Math.min(wanted, blocks.capacity()));
      int count = Math.min(direct.read(blocks, from - skipped) - skipped, target.remaining());
      if (count <= 0) {
        break;
      }
      target.put(blocks.slice(skipped, count));
      total += count;
    }
    return total;
  }

  @Override
  public void close() throws IOException {
    try (arena;
        direct) {
      super.close();
    }
  }
}
