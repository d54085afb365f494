package io.tidelog.storage.tools.verify;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.TieredMarker;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Recognizes a log whose first offsets may be in a remote store, so that their absence is no loss.
 */
public final class TieredLogs {
  /** A broker with tiered storage keeps a cache under this name in a data directory. */
  static final String CACHE_DIRECTORY = "remote-log-index-cache";

  private static final String METADATA_PREFIX = "__remote_log_metadata-";

  private TieredLogs() {}

  /**
   * The marker or the cluster metadata decides. Without both, every user's topic counts as tiered
   * in a data directory that shows tiered storage: a repair that raised its start would delete
   * remote records.
   */
  public static boolean isTiered(
      Disk disk, Path partitionDirectory, String topic, Optional<TopicCatalog> topics) {
    if (new TieredMarker(disk, partitionDirectory).exists()) {
      return true;
    }
    if (topics.isPresent() && topics.get().find(topic).isPresent()) {
      return topics.get().isTiered(topic);
    }
    try {
      return !topic.startsWith("__")
          && disk.list(partitionDirectory.toAbsolutePath().normalize().getParent()).stream()
              .anyMatch(name -> name.equals(CACHE_DIRECTORY) || name.startsWith(METADATA_PREFIX));
    } catch (IOException reportedByOtherChecks) {
      return false;
    }
  }
}
