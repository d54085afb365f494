package io.tidelog.disk;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import org.jspecify.annotations.NullMarked;

/**
 * A map in a shared {@link Arena}, the only kind that Java can unmap safely while other threads
 * read it.
 */
@NullMarked
record ArenaMap(Arena arena, ByteBuffer bytes) implements FileMap {
  /** Windows cannot delete, replace or truncate a mapped file. */
  static boolean isSupported() {
    return !OperatingSystem.IS_WINDOWS;
  }

  /** Maps the first bytes of a file. A writable channel would extend a file that is too short. */
  @SuppressWarnings("MustBeClosedChecker") // The map closes its arena.
  static ArenaMap of(FileChannel readOnly, int sizeBytes) throws IOException {
    Arena arena = Arena.ofShared(); // It holds nothing if map fails.
    try {
      return new ArenaMap(
          arena, readOnly.map(MapMode.READ_ONLY, 0, sizeBytes, arena).asByteBuffer());
    } catch (UnsupportedOperationException e) {
      throw new IOException("The file system has no maps", e);
    }
  }

  /**
   * HotSpot throws the error of a fault in compiled code at the latest when the thread returns from
   * a native method. This one is cheap, has no effect, and is not an intrinsic.
   */
  @Override
  public void throwPendingFault() {
    boolean _ = Thread.holdsLock(this);
  }

  @Override
  public void close() {
    arena.close();
  }
}
