package io.tidelog.storage.store;

import io.tidelog.storage.filecache.FileCache;
import io.tidelog.storage.filecache.MapLimits;

/**
 * How much of the process's resources the segments of a store may take, however many there are.
 *
 * @param maxOpenSegments descriptors of {@code .log} files; indexes use those that are left. Each
 *     thread that reads or writes may briefly hold two more.
 * @param maxIndexBytes heap for pages of index files, taken on demand
 * @param maps the memory maps of index files
 */
public record FileLimits(int maxOpenSegments, long maxIndexBytes, MapLimits maps) {
  public static final FileLimits DEFAULTS =
      new FileLimits(FileCache.DEFAULT_OPEN_SEGMENTS, FileCache.DEFAULT_INDEX_BYTES);

  /** With the default limits of maps. */
  public FileLimits(int maxOpenSegments, long maxIndexBytes) {
    this(maxOpenSegments, maxIndexBytes, MapLimits.DEFAULTS);
  }

  public FileLimits {
    if (maxOpenSegments < 1 || maxIndexBytes < 1) {
      throw new IllegalArgumentException(
          "The limits are %d open segments and %d index bytes, expected at least 1 of each"
              .formatted(maxOpenSegments, maxIndexBytes));
    }
  }
}
