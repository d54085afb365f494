package io.tidelog.verify;

import io.tidelog.checkpoint.AppliedOptions;
import io.tidelog.checkpoint.CleanShutdownMarker;
import io.tidelog.checkpoint.ClockCheckpoint;
import io.tidelog.checkpoint.FsyncTopics;
import io.tidelog.checkpoint.MetaProperties;
import io.tidelog.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.checkpoint.PendingTopics;
import io.tidelog.checkpoint.SnapshotMarker;
import io.tidelog.checkpoint.SyncedDecisions;
import java.util.Arrays;
import java.util.Set;

/** The names that a broker gives the entries of a data directory, apart from partitions. */
public final class DirectoryFiles {
  private static final Set<String> NAMES =
      Set.of(
          MetaProperties.FILE_NAME,
          MetaProperties.RESTORE_FILE_NAME,
          MetaProperties.CLONE_FILE_NAME,
          CleanShutdownMarker.FILE_NAME,
          CleanShutdownMarker.FSYNC_FILE_NAME,
          SyncedDecisions.FILE_NAME,
          FsyncTopics.FILE_NAME,
          ClockCheckpoint.FILE_NAME,
          PendingTopics.FILE_NAME,
          AppliedOptions.FILE_NAME,
          SnapshotMarker.FILE_NAME,
          TieredLogs.CACHE_DIRECTORY,
          "restored-from",
          "backup-checkpoint",
          "backup-identity",
          "backup-take-over",
          "registry-identity",
          "remote-taken-from",
          "remote-checkpoint",
          "remote-identity",
          "remote-take-over",
          "retention-checkpoint",
          "test-api",
          "test-api-reset",
          ".lock");

  private DirectoryFiles() {}

  public static boolean has(String name) {
    return NAMES.contains(name)
        || Arrays.stream(Kind.values()).anyMatch(kind -> kind.fileName().equals(name));
  }
}
