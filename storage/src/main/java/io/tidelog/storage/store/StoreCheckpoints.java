package io.tidelog.storage.store;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Writes the checkpoint files of all data directories. */
@NullMarked
record StoreCheckpoints(List<DataDirectory> directories, CleanOffsets cleanOffsets) {
  /** At startup, rewrites the files that do not match the logs that were found. */
  void refresh(DiskSpace space) throws IOException {
    // A moved partition's new entries must be durable before its old ones are removed.
    List<DataDirectory> adoptersFirst = new ArrayList<>(directories);
    adoptersFirst.sort((a, b) -> Boolean.compare(b.hasAdopted(), a.hasAdopted()));
    for (DataDirectory directory : adoptersFirst) {
      directory.reportMissing();
      if (directory.hasStaleCheckpoints()) {
        space.payOrOwe(directory::rewriteCheckpoints);
      }
    }
  }

  /** Writes the files whose logs are marked as changed. */
  void saveMarked() throws IOException {
    cleanOffsets.saveIfStale();
    for (DataDirectory directory : DataDirectory.online(directories)) {
      directory.saveCheckpoints();
    }
  }

  void saveReplicaOffsets() {
    for (DataDirectory directory : DataDirectory.online(directories)) {
      try {
        directory.saveReplicaOffsets();
      } catch (IOException reportedWithTheOtherCheckpoints) {
        // An old high watermark is safe, and the next run tries again.
      }
    }
  }
}
