package io.tidelog.storage.store;

import io.tidelog.disk.GuardedBy;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.runtime.Scheduler;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps the directories locked in a process whose other code may copy them, which drops a POSIX
 * lock. Thread-safe.
 *
 * <p>Its invariant: <b>once another process is known to have entered a directory, the store writes
 * nothing more there, and reports it to every caller.</b>
 */
@NullMarked
final class LockKeeper {
  /** A JVM needs longer from its lock to its first append. */
  private static final long RENEWAL_MS = 100;

  private final DirectoryHealth health;

  @GuardedBy("this")
  private List<DataDirectory> kept = List.of();

  private volatile Optional<String> intrusion = Optional.empty();

  LockKeeper(DirectoryHealth health) {
    this.health = health;
  }

  synchronized void keep(List<DataDirectory> directories, Scheduler scheduler) {
    kept = directories.stream().filter(DataDirectory::canLoseLock).toList();
    if (!kept.isEmpty()) {
      renew();
      scheduler.every(RENEWAL_MS, this::renew);
    }
  }

  synchronized void renew() {
    for (DataDirectory directory : kept) {
      if (directory.isOnline() && !directory.renewLock()) {
        leave(directory);
      }
    }
  }

  private void leave(DataDirectory directory) {
    String reason = "another process opened it while it was in use";
    String remedy =
        "Reading its .lock file in this process, as in a copy, drops the lock. Recent records may be lost. Stop both processes, and run tidelog verify";
    String message = "%s is closed, because %s. %s.".formatted(directory.path(), reason, remedy);
    intrusion = Optional.of(message);
    for (PartitionLog log : directory.logs()) {
      try {
        log.abandon(new IOException(message));
      } catch (IOException closedAllTheSame) {
        // Its callers get the message.
      }
    }
    health.takeOffline(directory.path(), reason, remedy);
  }

  void requireNoIntrusion() throws IOException {
    if (intrusion.isPresent()) {
      throw new IOException(intrusion.get());
    }
  }
}
