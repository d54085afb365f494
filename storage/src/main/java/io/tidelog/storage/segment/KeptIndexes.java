package io.tidelog.storage.segment;

import io.tidelog.disk.Disk;
import io.tidelog.disk.GuardedBy;
import io.tidelog.storage.filecache.FileCache;
import io.tidelog.storage.filecache.IndexHandles.Keep;
import io.tidelog.storage.filecache.MapLimits;
import io.tidelog.storage.ids.SegmentFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * The indexes of sealed segments, for a reader outside a store that searches them repeatedly. They
 * share a cache and a budget of maps, and keep no descriptor. Thread-safe.
 */
@NullMarked
public final class KeptIndexes implements IndexView.Opener, AutoCloseable {
  private final Map<Path, IndexView> views = new ConcurrentHashMap<>();
  private final FileCache cache;

  @GuardedBy("this")
  private Keep keep = Keep.DESCRIPTOR_OR_MAP;

  /**
   * @param failures receives a message if a file cannot be mapped
   */
  public KeptIndexes(Consumer<String> failures) {
    this.cache =
        new FileCache(0, FileCache.DEFAULT_INDEX_BYTES, MapLimits.DEFAULTS, () -> 1, failures);
  }

  @Override
  public IndexView open(Disk disk, Path directory, long baseOffset) throws IOException {
    Path log = SegmentFiles.path(directory, baseOffset, SegmentFiles.LOG);
    IndexView known = views.get(log);
    return known != null ? known : add(log, IndexView.ofFiles(disk, directory, baseOffset, cache));
  }

  private synchronized IndexView add(Path log, IndexView opened) {
    IndexView view = views.computeIfAbsent(log, first -> opened);
    view.keep(keep);
    return view;
  }

  /** Unmaps the indexes. A search in progress continues without its map. */
  @Override
  public synchronized void close() {
    keep = Keep.NOTHING;
    views.values().forEach(view -> view.keep(Keep.NOTHING));
    views.clear();
  }
}
