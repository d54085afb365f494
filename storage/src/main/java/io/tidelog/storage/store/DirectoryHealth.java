package io.tidelog.storage.store;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/**
 * Knows which data directories are offline. A failed write starts a series of {@link DirectoryProbe
 * probes} on the scheduler. If all of them fail, the directory is offline until the store is opened
 * again. Its files are left as they are. Thread-safe.
 */
public final class DirectoryHealth {
  private static final String REPLACE = "Repair or replace it, and restart the node";
  private static final int PROBES = 3;
  private static final long PROBE_INTERVAL_MS = 1000;

  private final Surroundings around;
  private final List<Path> directories;
  private final boolean hasUnreadDirectory;
  private final Map<Path, String> failures;
  private final Set<Path> probed = ConcurrentHashMap.newKeySet();
  private final List<Consumer<Path>> listeners = new CopyOnWriteArrayList<>();
  private final PendingWrites pendingWrites;
  private volatile boolean isWatching;

  /**
   * @param unusable the directories that are offline from the start, each with the reason
   */
  DirectoryHealth(Surroundings around, List<Path> directories, Map<Path, String> unusable) {
    this.around = around;
    this.directories = List.copyOf(directories);
    this.pendingWrites =
        new PendingWrites(directories, () -> around.scheduler().elapsedMs(around.clock()));
    this.hasUnreadDirectory = !unusable.isEmpty();
    this.failures = new ConcurrentHashMap<>(unusable);
    unusable.forEach((directory, reason) -> report(directory, reason, REPLACE));
  }

  /** Starts to take directories offline. A store of replicas does that by itself. */
  public void watch() {
    isWatching = true;
  }

  /**
   * Passes each offline directory to the listener, now and later. It may get one twice, and must
   * not block.
   */
  public void addListener(Consumer<Path> listener) {
    listeners.add(listener);
    directories.stream().filter(this::isOffline).forEach(listener);
  }

  public PendingWrites pendingWrites() {
    return pendingWrites;
  }

  /** All configured directories, in their order. */
  public List<Path> directories() {
    return directories;
  }

  public boolean isOffline(Path directory) {
    return failures.containsKey(directory);
  }

  /** Why a directory is offline; empty if it is online. */
  public Optional<String> failureOf(Path directory) {
    return Optional.ofNullable(failures.get(directory));
  }

  public boolean hasOfflineDirectory() {
    return !failures.isEmpty();
  }

  /** Whether a directory was offline at startup, so that the store does not know all its logs. */
  public boolean hasUnreadDirectory() {
    return hasUnreadDirectory;
  }

  /** A write to this file or directory has failed. */
  void suspect(Path path) {
    for (Path directory : directories) {
      if (isWatching
          && path.startsWith(directory)
          && !isOffline(directory)
          && probed.add(directory)) {
        around.scheduler().after(PROBE_INTERVAL_MS, () -> probe(directory, 1));
      }
    }
  }

  private void probe(Path directory, int number) {
    Optional<String> failure = DirectoryProbe.failureOf(around.disk(), directory);
    if (failure.isEmpty()) {
      probed.remove(directory);
    } else if (number < PROBES) {
      around.scheduler().after(PROBE_INTERVAL_MS, () -> probe(directory, number + 1));
    } else {
      takeOffline(directory, failure.get(), REPLACE);
    }
  }

  void takeOffline(Path directory, String reason, String remedy) {
    failures.put(directory, reason);
    report(directory, reason, remedy);
    // The store listens first and closes the logs, which may wait for the failed disk.
    for (int i = listeners.size() - 1; i >= 0; i--) {
      listeners.get(i).accept(directory);
    }
  }

  private void report(Path directory, String reason, String remedy) {
    around
        .events()
        .happened(
            StoreEvents.Kind.FAILED,
            "Data directory %s is offline, because %s. Its partitions are not served here. %s"
                .formatted(directory, reason, remedy));
  }
}
