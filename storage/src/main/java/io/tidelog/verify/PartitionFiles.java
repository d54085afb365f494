package io.tidelog.verify;

import io.tidelog.disk.Disk;
import io.tidelog.recovery.PartitionDirectory;
import java.io.IOException;
import java.nio.file.Path;

/** Adapts {@link PartitionDirectory} for {@link Verifier}. */
record PartitionFiles(PartitionDirectory directory) {
  static PartitionFiles list(Disk disk, Path folder) throws IOException {
    return new PartitionFiles(PartitionDirectory.snapshot(disk, folder));
  }
}
