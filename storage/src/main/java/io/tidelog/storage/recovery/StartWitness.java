package io.tidelog.storage.recovery;

import io.tidelog.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;

/** The released entry point to {@link LogStartOffsetResolver}. */
public final class StartWitness {
  private StartWitness() {}

  /**
   * Determines the log start offset of a partition directory.
   *
   * @param known what the checkpoints say
   */
  public static HeardStart hear(Disk disk, Path folder, KnownState known) throws IOException {
    return LogStartOffsetResolver.resolve(PartitionDirectory.list(disk, folder), known);
  }
}
