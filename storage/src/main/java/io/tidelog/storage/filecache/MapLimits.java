package io.tidelog.storage.filecache;

import org.jspecify.annotations.NullMarked;

/**
 * Which indexes of sealed segments are memory-mapped, where the disk supports it.
 *
 * @param maxMaps the most index files that are mapped at a time
 * @param readsBeforeMap an index is mapped after this many of its searches have had to read a page
 */
@NullMarked
public record MapLimits(int maxMaps, int readsBeforeMap) {
  /** A map costs about as much as this many reads. */
  private static final int READS_BEFORE_MAP = 32;

  /** Linux allows a process 65,530 maps, and an application may open several stores. */
  public static final MapLimits DEFAULTS = of(1024);

  public static final MapLimits NONE = of(0);

  public static MapLimits of(int maxMaps) {
    return new MapLimits(maxMaps, READS_BEFORE_MAP);
  }
}
