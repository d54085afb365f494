package io.tidelog.disk;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Asks Linux what its page cache holds: maps a range without touching it, and lets the JDK call
 * {@code mincore}.
 */
final class PageCache {
  private static final boolean IS_LINUX = "Linux".equals(System.getProperty("os.name"));

  private PageCache() {}

  /** Returns false if that is unknown, so that the caller treats the range as cold. */
  static boolean holds(Path path, long position, long sizeBytes) {
    if (!IS_LINUX) {
      return false;
    }
    // The channel must be read-only: mapping a writable one extends a file that was just truncated.
    try (FileChannel file = FileChannel.open(path, StandardOpenOption.READ);
        Arena arena = Arena.ofConfined()) {
      return file.map(MapMode.READ_ONLY, position, sizeBytes, arena).isLoaded();
    } catch (IOException | UnsupportedOperationException _) {
      return false;
    }
  }
}
