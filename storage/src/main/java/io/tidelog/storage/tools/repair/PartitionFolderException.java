package io.tidelog.storage.tools.repair;

import java.io.IOException;
import java.nio.file.Path;

/** The directory to repair is that of a single partition, not a data directory. */
public final class PartitionFolderException extends IOException {
  private static final long serialVersionUID = 1L;

  PartitionFolderException(Path folder) {
    super(
        folder
            + " is a partition directory. Pass its parent, the data directory: repair needs the"
            + " checkpoints there.");
  }
}
