package io.tidelog.storage.filecache;

import io.tidelog.disk.Disk;
import io.tidelog.storage.ids.SegmentFiles;
import java.nio.file.Path;

/**
 * Where a file of a segment is, and the cache that it uses. The path is built on demand, because a
 * {@link Path} for each file would be most of the heap that a segment takes.
 *
 * @param base the partition directory, or the file itself if there is no suffix
 * @param suffix of the file name after the base offset; may be null
 */
public record FileLocation(Disk disk, FileCache cache, Path base, long baseOffset, String suffix) {

  /** A file outside a store, with a cache of its own. */
  public static FileLocation of(Disk disk, Path file) {
    return new FileLocation(disk, FileCache.forTool(), file, 0, null);
  }

  public Path path() {
    return suffix == null ? base : SegmentFiles.path(base, baseOffset, suffix);
  }

  /** The location with a further suffix appended to the file name. */
  public FileLocation withEnding(String ending) {
    Path path = path();
    return new FileLocation(disk, cache, path.resolveSibling(path.getFileName() + ending), 0, null);
  }
}
