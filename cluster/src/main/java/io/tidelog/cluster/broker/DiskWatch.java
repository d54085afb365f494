package io.tidelog.cluster.broker;

import io.tidelog.disk.Disk;
import io.tidelog.storage.store.DirectoryProbe;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Tells a hung disk from a busy one, on which a single sync can also take very long. A directory is
 * stalled while its device completes no write and a small probe is pending. It counts samples, so a
 * pause of the whole process is no stall. For one thread at a time, which never waits for the disk.
 */
@NullMarked
final class DiskWatch {
  private final Disk disk;
  private final Path directory;
  private final Executor threads;
  private final LongSupplier completedWrites;
  private volatile boolean isProbing;
  private long seenWrites;

  private long stalledSamples;

  DiskWatch(Disk disk, Path directory, Executor threads) {
    this.disk = disk;
    this.directory = directory;
    this.threads = threads;
    this.completedWrites = disk.completedWrites(directory);
  }

  Path directory() {
    return directory;
  }

  /**
   * Takes the next sample.
   *
   * @param hasSlowWrite whether the broker has waited for any of its disks since the previous one
   */
  void sample(boolean hasSlowWrite) {
    boolean isPending = isProbing;
    if (!isPending && !hasSlowWrite) {
      stalledSamples = 0;
      return;
    }
    long writes = completedWrites.getAsLong();
    boolean hasProgress = writes != seenWrites;
    seenWrites = writes;
    stalledSamples = isPending && !hasProgress ? stalledSamples + 1 : 0;
    if (!isPending && !hasProgress) {
      probe();
    }
  }

  private void probe() {
    isProbing = true;
    try {
      threads.execute(() -> {
        try {
          DirectoryProbe.awaitResponse(disk, directory);
        } finally {
          isProbing = false;
        }
      });
    } catch (OutOfMemoryError noThread) { // The process has reached its limit of threads.
      isProbing = false;
    }
  }

  /** For how many samples in a row the directory has been stalled. */
  long stalledSamples() {
    return stalledSamples;
  }
}
