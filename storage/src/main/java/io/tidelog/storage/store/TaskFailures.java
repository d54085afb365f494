package io.tidelog.storage.store;

import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.PartitionLog;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Confines the failure of a background task to its partition: reports it, marks the partition, and
 * doubles the delay before each retry. Thread-safe.
 */
final class TaskFailures {
  private static final int MAX_DOUBLINGS = 4;

  private final Surroundings around;
  private final Map<Key, Mark> marks = new ConcurrentHashMap<>();

  /** The tasks, each with the delay before its first retry. */
  enum Task {
    RETENTION("retention", 2_000),
    FLUSH("flush", 2_000),
    PRODUCER_EXPIRATION("producer expiration", 2_000),
    SCRUB("scrub", 1_000),
    COMPACTION("compaction", 60_000);

    private final String label;
    private final long firstDelayMs;

    Task(String label, long firstDelayMs) {
      this.label = label;
      this.firstDelayMs = firstDelayMs;
    }
  }

  /** One attempt of a task. */
  @FunctionalInterface
  interface Work {
    void on(PartitionLog log) throws IOException;
  }

  private record Key(Task task, TopicPartition partition) {}

  private record Mark(TaskFailure failure, long failedMs) {}

  TaskFailures(Surroundings around) {
    this.around = around;
  }

  /** Runs a whole task, whose success removes the mark. */
  void attempt(Task task, PartitionLog log, Work work) {
    if (run(task, log, work)) {
      clear(task, log.topicPartition());
    }
  }

  /** Runs part of a task and returns whether it succeeded. A failure is not thrown. */
  boolean run(Task task, PartitionLog log, Work work) {
    try {
      work.on(log);
      return true;
    } catch (LogClosedException goneMeanwhile) {
      // The log was deleted, or its failure was already reported.
    } catch (IOException | RuntimeException | VirtualMachineError | LinkageError e) {
      failed(task, log, e);
    }
    return false;
  }

  void failed(Task task, PartitionLog log, Throwable cause) {
    if (log.isClosed()) {
      return; // Nothing will be retried, and the log has reported why it is closed.
    }
    TopicPartition partition = log.topicPartition();
    String reason = cause instanceof IOException ? cause.getMessage() : cause.toString();
    long nowMs = around.clock().millis();
    marks.compute(
        new Key(task, partition),
        (key, last) -> {
          int attempts = last == null ? 1 : last.failure.attempts() + 1;
          long sinceMs = last == null ? nowMs : last.failure.sinceMs();
          return new Mark(
              new TaskFailure(partition, task.label, reason, attempts, sinceMs),
              around.elapsedMs());
        });
    log.markChanged();
    around
        .events()
        .happened(
            StoreEvents.Kind.FAILED,
            "%s of %s failed and will be retried: %s".formatted(task.label, partition, reason));
  }

  /** Whether the task has not failed on this log, or its delay has passed. */
  boolean isDue(Task task, PartitionLog log) {
    Mark mark = marks.isEmpty() ? null : marks.get(new Key(task, log.topicPartition()));
    if (mark == null) {
      return true;
    }
    long elapsedMs = around.elapsedMs() - mark.failedMs;
    long delayMs = task.firstDelayMs << Math.min(mark.failure.attempts() - 1, MAX_DOUBLINGS);
    return elapsedMs >= delayMs;
  }

  /** Whether the last attempt has failed. The task then has work on the log. */
  boolean has(Task task, PartitionLog log) {
    return !marks.isEmpty()
        && !log.isClosed()
        && marks.containsKey(new Key(task, log.topicPartition()));
  }

  /** Why the last attempt has failed, if it waits for a retry. */
  Optional<String> reason(Task task, TopicPartition partition) {
    return Optional.ofNullable(marks.get(new Key(task, partition)))
        .map(mark -> mark.failure.reason());
  }

  void clear(Task task, TopicPartition partition) {
    if (!marks.isEmpty()) {
      marks.remove(new Key(task, partition));
    }
  }

  /** Removes the marks of partitions that are being deleted. */
  void forget(Collection<TopicPartition> partitions) {
    for (TopicPartition partition : partitions) {
      for (Task task : Task.values()) {
        clear(task, partition);
      }
    }
  }

  List<TaskFailure> all() {
    return marks.values().stream().map(Mark::failure).toList();
  }
}
