package io.tidelog.storage.checkpoint;

import io.tidelog.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Distinguishes the files of a log from those that a program or an operator keeps beside them. The
 * invariant: <b>startup and repair delete only files that have a log's names.</b>
 */
@NullMarked
public final class PartitionFiles {
  private static final Set<String> STATE_FILES =
      Set.of(
          LeaderEpochCheckpoint.FILE_NAME,
          PartitionMetadata.FILE_NAME,
          TieredMarker.FILE_NAME,
          LossTimes.FILE_NAME,
          StoredOptions.FILE_NAME,
          StoredCursors.FILE_NAME,
          "share-epochs");
  private static final Pattern OTHERS =
      Pattern.compile(
          "[0-9]{20}(\\.(log|index|timeindex|txnindex|snapshot|summary)|-.*\\.checkpoint)(\\..+)?"
              + "|quorum-state|catching-up|bootstrap\\.checkpoint");
  private static final String TEMPORARY = ".tmp";

  private PartitionFiles() {}

  /** Whether this names one of the small files of a log that belong to no segment. */
  public static boolean isStateFile(String name) {
    return STATE_FILES.contains(name) || SideFile.named(name).isPresent();
  }

  /** Whether Tidelog or Kafka gives this name to a file of a log, if only temporarily. */
  public static boolean isOwn(String name) {
    String stem = name.endsWith(TEMPORARY) ? name.substring(0, name.lastIndexOf('.')) : name;
    return OTHERS.matcher(stem).matches() || isStateFile(stem);
  }

  /** Whether a directory has entries, but none of a log. A crash can leave a log's empty. */
  public static boolean isForeign(Disk disk, Path directory) {
    if (disk.exists(directory.resolve(PartitionMetadata.FILE_NAME))) {
      return false;
    }
    try {
      List<String> names = disk.list(directory);
      return !names.isEmpty() && names.stream().noneMatch(PartitionFiles::isOwn);
    } catch (IOException reportedWhenOpened) {
      return false;
    }
  }
}
