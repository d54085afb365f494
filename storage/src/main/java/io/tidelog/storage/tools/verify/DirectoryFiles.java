package io.tidelog.storage.tools.verify;

import io.tidelog.storage.checkpoint.AppliedOptions;
import io.tidelog.storage.checkpoint.CleanShutdownMarker;
import io.tidelog.storage.checkpoint.ClockCheckpoint;
import io.tidelog.storage.checkpoint.FsyncTopics;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.checkpoint.PendingTopics;
import io.tidelog.storage.checkpoint.SnapshotMarker;
import io.tidelog.storage.checkpoint.SyncedDecisions;
import io.tidelog.storage.journal.JournalFiles;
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
        || JournalFiles.isName(name)
        || Arrays.stream(Kind.values()).anyMatch(kind -> kind.fileName().equals(name));
  }
}
