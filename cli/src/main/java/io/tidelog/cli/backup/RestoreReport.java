package io.tidelog.cli.backup;

import io.tidelog.backup.format.LogId;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.restore.Restore;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Progress;
import io.tidelog.disk.Disk;
import io.tidelog.disk.Readers;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;

/** Runs the restore of a directory, and prints how it goes. */
record RestoreReport(Point.Kind origin, Output output, Progress progress)
    implements Restore.Listener {
  private static final int BACKGROUND_THREADS = 2;

  void run(Restore restore, int nodeId, boolean takesOver, Disk disk, InstantSource clock)
      throws IOException {
    restore.run(nodeId, takesOver, begin(disk, clock), this);
    progress.erase();
  }

  /** The mode of a volume that has another owner cannot be changed. */
  static Optional<String> warningIfOpen(Path directory) throws IOException {
    return Readers.areLimited(directory)
        ? Optional.empty()
        : Optional.of(
            "warning: every user of this machine can read %s, because its mode cannot be changed. Make this user its owner and run `chmod 700` on it, or keep it below a private directory."
                .formatted(directory));
  }

  /** Starts a scheduler, which the restore closes. */
  Surroundings begin(Disk disk, InstantSource clock) {
    ThreadScheduler scheduler =
        ThreadScheduler.start(BACKGROUND_THREADS, (sentence, cause) -> output.note(sentence));
    progress.restart();
    return new Surroundings(disk, clock, new SecureRandom(), scheduler, StoreEvents.SILENT);
  }

  @Override
  public void restored(long bytes, long totalBytes) {
    progress.transferred("Restoring", bytes, totalBytes);
  }

  @Override
  public void lacks(LogId log, long from, long to) {
    progress.erase();
    output.note(
        "%s lacks the offsets %d to %d, which the broker had lost before their backup."
            .formatted(log, from, to - 1));
  }

  @Override
  public void pausesRetention(Set<String> topics) {
    progress.erase();
    output.note(
        "Retention by time is paused in all topics, because it would delete restored records of: %s. To resume it, run `tidelog configs unset --broker-defaults tidelog.retention.paused` on the running node."
            .formatted(String.join(", ", topics)));
  }

  /** In the point of a node, an open transaction is open in all its partitions. */
  @Override
  public void aborts(LogId log, long producerId, long firstOffset) {
    if (origin == Point.Kind.CLIENT) {
      progress.erase();
      output.note(
          "The open transaction of producer %d at offset %d of %s is aborted."
              .formatted(producerId, firstOffset, log));
    }
  }
}
