package io.tidelog.replica;

import io.tidelog.config.CordonedDirectories;
import io.tidelog.controller.ControlPlane;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.MovingLog;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assigns local partitions to data directories. The store chooses the directory and moves the log.
 * The metadata log records the result afterwards, or at the next startup after a crash.
 */
public final class LogDirAssignments {
  private static final Logger LOG = LoggerFactory.getLogger(LogDirAssignments.class);

  private final LogStore store;
  private final ControlPlane controller;
  private final MetadataCache cache;

  LogDirAssignments(LogStore store, ControlPlane controller, MetadataCache cache) {
    this.store = store;
    this.controller = controller;
    this.cache = cache;
    store.cordon(this::isCordoned);
  }

  /** All data directories, also those that are offline. */
  public List<Path> all() {
    return store.health().directories();
  }

  public boolean isCordoned(Path directory) {
    return !new CordonedDirectories(cache.configs())
        .among(List.of(directory), cache.image())
        .isEmpty();
  }

  public boolean isOffline(Path directory) {
    return store.health().isOffline(directory);
  }

  /** The data directory with this path. As in Kafka, only the absolute path matches. */
  public Optional<Path> directory(String absolutePath) {
    return all().stream()
        .filter(path -> path.toAbsolutePath().toString().equals(absolutePath))
        .findFirst();
  }

  /**
   * Starts to move a partition to another data directory.
   *
   * @see LogStore#move
   */
  public void move(TopicPartition partition, Path directory) {
    store.move(partition, directory, () -> recordMove(partition));
  }

  /** Call it at startup, once the throttle of moves is in effect. */
  void restartInterruptedMoves() {
    store
        .moves()
        .forEachInterrupted((partition, directory) -> {
          if (!isCordoned(directory)) {
            move(partition, directory);
          }
        });
  }

  private void recordMove(TopicPartition partition) {
    store.find(partition).ifPresent(log -> LOG.info("Moved {} to {}", partition, log.directory()));
    controller
        .assignDirectory(partition, this::directoryIdOf)
        .exceptionally(failure -> {
          LOG.warn(
              "Could not record the new directory of {} in the metadata log: {}. The next startup records it.",
              partition,
              failure.getMessage());
          return null;
        });
  }

  /** Sets the directory for a partition that does not exist yet. */
  public void place(TopicPartition partition, Path directory) {
    store.place(partition, directory);
  }

  /** The moves in progress. */
  public Collection<MovingLog> moving() {
    return store.moves().running();
  }

  Optional<Uuid> directoryIdOf(TopicPartition partition) {
    return store
        .find(partition)
        .map(log -> cache.node().directoryIds().get(log.directory().getParent()));
  }
}
