package io.tidelog.store;

import io.tidelog.disk.Internal;
import io.tidelog.segment.FileCache;

/**
 * How much of the process's resources the segments of a store may take, however many there are.
 *
 * @param maxOpenSegments descriptors of {@code .log} files. Each thread that reads or writes may
 *     briefly hold two more.
 * @param maxIndexBytes heap for pages of index files, taken on demand
 */
@Internal
public record FileLimits(int maxOpenSegments, long maxIndexBytes) {
  public static final FileLimits DEFAULTS =
      new FileLimits(FileCache.DEFAULT_OPEN_SEGMENTS, FileCache.DEFAULT_INDEX_BYTES);

  public FileLimits {
    if (maxOpenSegments < 1 || maxIndexBytes < 1) {
      throw new IllegalArgumentException(
          "The limits are %d open segments and %d index bytes, expected at least 1 of each"
              .formatted(maxOpenSegments, maxIndexBytes));
    }
  }
}
