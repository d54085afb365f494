package io.tidelog.backup.restore;

import io.tidelog.backup.format.LogCopy;
import io.tidelog.backup.format.Run;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.LogStore;
import java.io.IOException;
import java.util.List;

/** What a restore does with the earlier contents of its directory. The calls have this order. */
interface Destination {
  /** Creates the directory, and marks it so that no broker serves it. */
  void begin() throws IOException;

  /** The store is open, and nothing is changed yet. */
  default void opened(LogStore store) throws IOException {}

  /** Makes a log a prefix of its copy. */
  void rewind(LogCopy copy, PartitionLog log) throws IOException;

  default void appended(Run run, List<LogFill> all) throws IOException {}

  /** The log has all its runs, and gets what the point does not have. */
  default void beforeAdditions(PartitionLog log) throws IOException {}

  /** Only the directory's identity is left to write. */
  default void completed() throws IOException {}

  static boolean lacksOffsets(PartitionLog log) {
    return LogHealing.of(log).hasMissingOffsets() || !LogHealing.of(log).ranges().isEmpty();
  }
}
