package io.tidelog.storage.store;

import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.LogSurroundings;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.runtime.Throttle;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/** The moves of a store's partitions between its data directories, at most one per partition. */
public final class LogMoves {
  private final Throttle throttle;
  private final Surroundings around;
  private final LogSurroundings logs;
  private final List<DataDirectory> directories;
  private final Placing placing;
  private final CleanOffsets offsets;
  private final Set<LogMove> running = ConcurrentHashMap.newKeySet();

  /**
   * @param logs the logs' dependencies
   * @param offsets how far each log has been compacted
   */
  LogMoves(
      Surroundings around,
      LogSurroundings logs,
      List<DataDirectory> directories,
      Placing placing,
      CleanOffsets offsets) {
    this.around = around;
    this.throttle = new Throttle(around::elapsedMs, 0);
    this.logs = logs;
    this.directories = directories;
    this.placing = placing;
    this.offsets = offsets;
  }

  /**
   * Starts a move and cancels the partition's current one. Does nothing if that has the same
   * target, and only cancels if the log is already in the target.
   *
   * @param moved runs when the move has succeeded
   */
  synchronized void start(PartitionLog log, DataDirectory target, Runnable moved) {
    Optional<LogMove> other =
        running.stream().filter(move -> move.isOf(log.topicPartition())).findFirst();
    if (other.isPresent() && other.get().goesTo(target)) {
      return;
    }
    other.ifPresent(LogMove::cancel);
    if (!target.holds(log)) {
      LogMove move =
          new LogMove(
              around, logs, placing, offsets, throttle, log, target, moved, running::remove);
      running.add(move);
      move.start();
    }
  }

  /** Whether this partition is being moved. */
  boolean isMoving(TopicPartition partition) {
    return running.stream().anyMatch(move -> move.isOf(partition));
  }

  /** The moves in progress that are not cancelled. */
  public Collection<MovingLog> running() {
    return running.stream().filter(move -> !move.isCancelled()).map(LogMove::progress).toList();
  }

  /** Limits all moves together to a positive rate. */
  public void limitTo(long bytesPerSecond) {
    throttle.limitTo((double) bytesPerSecond);
  }

  /**
   * Passes each move that the last shutdown or crash interrupted, with its target, to an action.
   */
  public void forEachInterrupted(BiConsumer<TopicPartition, Path> action) {
    for (DataDirectory target : DataDirectory.online(directories)) {
      target.interruptedMoves.forEach(partition -> action.accept(partition, target.path()));
    }
  }

  /** Leaves all moves to the next startup. Background work must have stopped. */
  void suspend() {
    running.forEach(LogMove::suspend);
  }
}
